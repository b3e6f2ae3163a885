# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '4':
    - 'missing-group: KeyType maximum'
    - 'missing-group: KeyType minimum'
    - 'missing-group: KeyType negative'
    - 'missing-group: KeyType unknown'
  response:
    Coordinators.length: 1
    Coordinators[0].ErrorCode: 42
    Coordinators[0].Key: $group
    Coordinators[0].NodeId: -1
    Coordinators[0].Port: -1
- cases:
    '4':
    - 'missing-group: KeyType = 1'
    - 'missing-group: unknown tag'
    - 'missing-group: valid'
  response:
    Coordinators.length: 1
    Coordinators[0].Host: 127.0.0.1
    Coordinators[0].Key: $group
    Coordinators[0].NodeId: set
    Coordinators[0].Port: set
- cases:
    '4':
    - 'missing-group: CoordinatorKeys[0] maximum'
  response:
    Coordinators.length: 1
    Coordinators[0].Host: 127.0.0.1
    Coordinators[0].Key: $length:32767
    Coordinators[0].NodeId: set
    Coordinators[0].Port: set
- cases:
    '4':
    - 'missing-group: CoordinatorKeys[0] unknown'
  response:
    Coordinators.length: 1
    Coordinators[0].Host: 127.0.0.1
    Coordinators[0].Key: $unknown
    Coordinators[0].NodeId: set
    Coordinators[0].Port: set
- cases:
    '4':
    - 'missing-group: CoordinatorKeys[0] empty'
  response:
    Coordinators.length: 1
    Coordinators[0].Host: 127.0.0.1
    Coordinators[0].NodeId: set
    Coordinators[0].Port: set
- cases:
    '4':
    - 'missing-group: CoordinatorKeys repeated'
  response:
    Coordinators.length: 2
    Coordinators[0].Host: 127.0.0.1
    Coordinators[0].Key: $group
    Coordinators[0].NodeId: set
    Coordinators[0].Port: set
    Coordinators[1].Host: 127.0.0.1
    Coordinators[1].Key: $group
    Coordinators[1].NodeId: set
    Coordinators[1].Port: set
- cases:
    1 2 3:
    - 'missing-group: KeyType maximum'
    - 'missing-group: KeyType minimum'
    - 'missing-group: KeyType negative'
    - 'missing-group: KeyType unknown'
  response:
    ErrorCode: 42
    NodeId: -1
    Port: -1
- cases:
    0 1 2 3:
    - 'missing-group: Key empty'
    - 'missing-group: Key maximum'
    - 'missing-group: Key unknown'
    - 'missing-group: valid'
    1 2 3:
    - 'missing-group: KeyType = 1'
    '3':
    - 'missing-group: unknown tag'
  response:
    Host: 127.0.0.1
    NodeId: set
    Port: set
- cases:
    '4':
    - 'missing-group: CoordinatorKeys empty'
  response: {}
