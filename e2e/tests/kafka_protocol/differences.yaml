- reason: A topic name of 32,767 bytes is an unknown topic. Kafka fails with UNKNOWN_SERVER_ERROR, because its message is too long.
  matches:
    - api: ElectLeaders|AlterPartitionReassignments
      case: "*Topic maximum|*Name maximum"
      field: "*ErrorCode"
      kafka: "*ErrorCode=-1"

- reason: An ACL request with the value UNKNOWN gets SECURITY_DISABLED like any other. Kafka closes the connection.
  matches:
    - api: DescribeAcls|CreateAcls|DeleteAcls
      case: "* zero"
      headwater: "*ErrorCode=54"
      kafka: outcome=connection closed
