# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1:
    - 'new-connection: Mechanism = GSSAPI'
    - 'new-connection: Mechanism = plain'
    - 'new-connection: Mechanism empty'
    - 'new-connection: Mechanism maximum'
    - 'new-connection: Mechanism unknown'
  response:
    ErrorCode: 33
    Mechanisms: set
- cases:
    0 1:
    - 'plain-handshake: Mechanism empty'
    - 'plain-handshake: Mechanism maximum'
    - 'plain-handshake: Mechanism unknown'
    - 'plain-handshake: valid'
  response:
    ErrorCode: 34
- cases:
    0 1:
    - 'new-connection: Mechanism = OAUTHBEARER'
    - 'new-connection: Mechanism = SCRAM-SHA-256'
    - 'new-connection: Mechanism = SCRAM-SHA-512'
    - 'new-connection: valid'
  response:
    Mechanisms: set
