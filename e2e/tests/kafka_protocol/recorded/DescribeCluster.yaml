# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2:
    - 'shared-topic: IncludeClusterAuthorizedOperations true'
  response:
    Brokers.length: 3
    Brokers[0].BrokerId: 1
    Brokers[0].Host: 127.0.0.1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].BrokerId: 2
    Brokers[1].Host: 127.0.0.1
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].BrokerId: 3
    Brokers[2].Host: 127.0.0.1
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterAuthorizedOperations: 8096
    ClusterId: set
    ControllerId: set
- cases:
    0 1 2:
    - 'shared-topic: unknown tag'
    - 'shared-topic: valid'
    '2':
    - 'shared-topic: IncludeFencedBrokers true'
  response:
    Brokers.length: 3
    Brokers[0].BrokerId: 1
    Brokers[0].Host: 127.0.0.1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].BrokerId: 2
    Brokers[1].Host: 127.0.0.1
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].BrokerId: 3
    Brokers[2].Host: 127.0.0.1
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
- cases:
    1 2:
    - 'shared-topic: EndpointType = 2'
  response:
    ErrorCode: 114
- cases:
    1 2:
    - 'shared-topic: EndpointType maximum'
    - 'shared-topic: EndpointType minimum'
    - 'shared-topic: EndpointType negative'
    - 'shared-topic: EndpointType unknown'
    - 'shared-topic: EndpointType zero'
  response:
    ErrorCode: 115
