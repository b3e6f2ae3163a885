# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    1 2 3:
    - 'logged-in: valid'
  response:
    ErrorCode: 61
