# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2:
    - 'plain-handshake: AuthBytes = $text:alice|tea'
    - 'plain-handshake: AuthBytes = $text:bob|alice|tea'
    - 'plain-handshake: AuthBytes = $text:|alice|'
    - 'plain-handshake: AuthBytes = $text:|alice|milk'
    - 'plain-handshake: AuthBytes = $text:|alice|tea|'
    - 'plain-handshake: AuthBytes = $text:|bob|tea'
    - 'plain-handshake: AuthBytes = $text:||tea'
    - 'plain-handshake: AuthBytes empty'
    - 'plain-handshake: AuthBytes unknown'
    - 'scram-handshake: AuthBytes empty'
    - 'scram-handshake: AuthBytes unknown'
    - 'scram-handshake: valid'
    '2':
    - 'scram-handshake: unknown tag'
  response:
    ErrorCode: 58
- cases:
    0 1 2:
    - 'new-connection: AuthBytes empty'
    - 'new-connection: AuthBytes unknown'
    - 'new-connection: valid'
    '2':
    - 'new-connection: unknown tag'
  response:
    outcome: connection closed
- cases:
    0 1 2:
    - 'plain-handshake: AuthBytes = $text:alice|alice|tea'
    - 'plain-handshake: valid'
    '2':
    - 'plain-handshake: unknown tag'
  response: {}
