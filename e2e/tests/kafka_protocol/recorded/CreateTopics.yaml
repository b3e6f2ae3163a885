# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:cleanup.policy,Value:compact}'
  response:
    Topics.length: 1
    Topics[0].Configs[cleanup.policy].ConfigSource: 1
    Topics[0].Configs[cleanup.policy].Value: compact
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:cleanup.policy,Value:compact,delete}'
  response:
    Topics.length: 1
    Topics[0].Configs[cleanup.policy].ConfigSource: 1
    Topics[0].Configs[cleanup.policy].Value: compact,delete
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:cleanup.policy,Value:delete, compact}'
  response:
    Topics.length: 1
    Topics[0].Configs[cleanup.policy].ConfigSource: 1
    Topics[0].Configs[cleanup.policy].Value: delete, compact
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:cleanup.policy,Value:}'
  response:
    Topics.length: 1
    Topics[0].Configs[cleanup.policy].ConfigSource: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:compression.gzip.level,Value:9}'
  response:
    Topics.length: 1
    Topics[0].Configs[compression.gzip.level].ConfigSource: 1
    Topics[0].Configs[compression.gzip.level].Value: '9'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:compression.lz4.level,Value:17}'
  response:
    Topics.length: 1
    Topics[0].Configs[compression.lz4.level].ConfigSource: 1
    Topics[0].Configs[compression.lz4.level].Value: '17'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:compression.type,Value:lz4}'
  response:
    Topics.length: 1
    Topics[0].Configs[compression.type].ConfigSource: 1
    Topics[0].Configs[compression.type].Value: lz4
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:compression.type,Value:uncompressed}'
  response:
    Topics.length: 1
    Topics[0].Configs[compression.type].ConfigSource: 1
    Topics[0].Configs[compression.type].Value: uncompressed
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:compression.zstd.level,Value:-5}'
  response:
    Topics.length: 1
    Topics[0].Configs[compression.zstd.level].ConfigSource: 1
    Topics[0].Configs[compression.zstd.level].Value: '-5'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:delete.retention.ms,Value:0}'
  response:
    Topics.length: 1
    Topics[0].Configs[delete.retention.ms].ConfigSource: 1
    Topics[0].Configs[delete.retention.ms].Value: '0'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:errors.deadletterqueue.group.enable,Value:true}'
  response:
    Topics.length: 1
    Topics[0].Configs[errors.deadletterqueue.group.enable].ConfigSource: 1
    Topics[0].Configs[errors.deadletterqueue.group.enable].Value: 'true'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:file.delete.delay.ms,Value:1000}'
  response:
    Topics.length: 1
    Topics[0].Configs[file.delete.delay.ms].ConfigSource: 1
    Topics[0].Configs[file.delete.delay.ms].Value: '1000'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:flush.messages,Value:1}'
  response:
    Topics.length: 1
    Topics[0].Configs[flush.messages].ConfigSource: 1
    Topics[0].Configs[flush.messages].Value: '1'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:flush.ms,Value:0}'
  response:
    Topics.length: 1
    Topics[0].Configs[flush.ms].ConfigSource: 1
    Topics[0].Configs[flush.ms].Value: '0'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:follower.replication.throttled.replicas,Value:*}'
  response:
    Topics.length: 1
    Topics[0].Configs[follower.replication.throttled.replicas].ConfigSource: 1
    Topics[0].Configs[follower.replication.throttled.replicas].Value: '*'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:follower.replication.throttled.replicas,Value:0:1,1:2}'
  response:
    Topics.length: 1
    Topics[0].Configs[follower.replication.throttled.replicas].ConfigSource: 1
    Topics[0].Configs[follower.replication.throttled.replicas].Value: 0:1,1:2
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:index.interval.bytes,Value:0}'
  response:
    Topics.length: 1
    Topics[0].Configs[index.interval.bytes].ConfigSource: 1
    Topics[0].Configs[index.interval.bytes].Value: '0'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:leader.replication.throttled.replicas,Value:0:1}'
  response:
    Topics.length: 1
    Topics[0].Configs[leader.replication.throttled.replicas].ConfigSource: 1
    Topics[0].Configs[leader.replication.throttled.replicas].Value: 0:1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:local.retention.bytes,Value:-2}'
  response:
    Topics.length: 1
    Topics[0].Configs[local.retention.bytes].ConfigSource: 1
    Topics[0].Configs[local.retention.bytes].Value: '-2'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:local.retention.bytes,Value:1000}'
  response:
    Topics.length: 1
    Topics[0].Configs[local.retention.bytes].ConfigSource: 1
    Topics[0].Configs[local.retention.bytes].Value: '1000'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:local.retention.ms,Value:-2}'
  response:
    Topics.length: 1
    Topics[0].Configs[local.retention.ms].ConfigSource: 1
    Topics[0].Configs[local.retention.ms].Value: '-2'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:local.retention.ms,Value:1000}'
  response:
    Topics.length: 1
    Topics[0].Configs[local.retention.ms].ConfigSource: 1
    Topics[0].Configs[local.retention.ms].Value: '1000'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:max.compaction.lag.ms,Value:60000}'
  response:
    Topics.length: 1
    Topics[0].Configs[max.compaction.lag.ms].ConfigSource: 1
    Topics[0].Configs[max.compaction.lag.ms].Value: '60000'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:max.decompressed.message.bytes,Value:1}'
  response:
    Topics.length: 1
    Topics[0].Configs[max.decompressed.message.bytes].ConfigSource: 1
    Topics[0].Configs[max.decompressed.message.bytes].Value: '1'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:max.decompressed.message.bytes,Value:2147483639}'
  response:
    Topics.length: 1
    Topics[0].Configs[max.decompressed.message.bytes].ConfigSource: 1
    Topics[0].Configs[max.decompressed.message.bytes].Value: '2147483639'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:max.message.bytes,Value:0}'
  response:
    Topics.length: 1
    Topics[0].Configs[max.message.bytes].ConfigSource: 1
    Topics[0].Configs[max.message.bytes].Value: '0'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:max.message.bytes,Value:1000}'
  response:
    Topics.length: 1
    Topics[0].Configs[max.message.bytes].ConfigSource: 1
    Topics[0].Configs[max.message.bytes].Value: '1000'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:max.message.bytes,Value:20971520}'
  response:
    Topics.length: 1
    Topics[0].Configs[max.message.bytes].ConfigSource: 1
    Topics[0].Configs[max.message.bytes].Value: '20971520'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:max.message.bytes,Value:2147483647}'
  response:
    Topics.length: 1
    Topics[0].Configs[max.message.bytes].ConfigSource: 1
    Topics[0].Configs[max.message.bytes].Value: '2147483647'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:message.timestamp.after.max.ms,Value:0}'
  response:
    Topics.length: 1
    Topics[0].Configs[message.timestamp.after.max.ms].ConfigSource: 1
    Topics[0].Configs[message.timestamp.after.max.ms].Value: '0'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:message.timestamp.after.max.ms,Value:9223372036854775807}'
  response:
    Topics.length: 1
    Topics[0].Configs[message.timestamp.after.max.ms].ConfigSource: 1
    Topics[0].Configs[message.timestamp.after.max.ms].Value: '9223372036854775807'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:message.timestamp.before.max.ms,Value:1000}'
  response:
    Topics.length: 1
    Topics[0].Configs[message.timestamp.before.max.ms].ConfigSource: 1
    Topics[0].Configs[message.timestamp.before.max.ms].Value: '1000'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:message.timestamp.before.max.ms,Value:9223372036854775807}'
  response:
    Topics.length: 1
    Topics[0].Configs[message.timestamp.before.max.ms].ConfigSource: 1
    Topics[0].Configs[message.timestamp.before.max.ms].Value: '9223372036854775807'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:message.timestamp.type,Value:CreateTime}'
  response:
    Topics.length: 1
    Topics[0].Configs[message.timestamp.type].ConfigSource: 1
    Topics[0].Configs[message.timestamp.type].Value: CreateTime
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:message.timestamp.type,Value:LogAppendTime}'
  response:
    Topics.length: 1
    Topics[0].Configs[message.timestamp.type].ConfigSource: 1
    Topics[0].Configs[message.timestamp.type].Value: LogAppendTime
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:min.cleanable.dirty.ratio,Value:0.50}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.cleanable.dirty.ratio].ConfigSource: 1
    Topics[0].Configs[min.cleanable.dirty.ratio].Value: '0.50'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:min.cleanable.dirty.ratio,Value:1}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.cleanable.dirty.ratio].ConfigSource: 1
    Topics[0].Configs[min.cleanable.dirty.ratio].Value: '1'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:min.cleanable.dirty.ratio,Value:1e-2}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.cleanable.dirty.ratio].ConfigSource: 1
    Topics[0].Configs[min.cleanable.dirty.ratio].Value: '1e-2'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:min.compaction.lag.ms,Value:3600000}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.compaction.lag.ms].ConfigSource: 1
    Topics[0].Configs[min.compaction.lag.ms].Value: '3600000'
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:min.insync.replicas,Value:2}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 1
    Topics[0].Configs[min.insync.replicas].Value: '2'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:min.insync.replicas,Value:2147483647}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 1
    Topics[0].Configs[min.insync.replicas].Value: '2147483647'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:preallocate,Value:False}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[preallocate].ConfigSource: 1
    Topics[0].Configs[preallocate].Value: 'False'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:preallocate,Value:true}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[preallocate].ConfigSource: 1
    Topics[0].Configs[preallocate].Value: 'true'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:remote.copy.lag.bytes,Value:-1}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[remote.copy.lag.bytes].ConfigSource: 1
    Topics[0].Configs[remote.copy.lag.bytes].Value: '-1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:remote.copy.lag.bytes,Value:9223372036854775807}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[remote.copy.lag.bytes].ConfigSource: 1
    Topics[0].Configs[remote.copy.lag.bytes].Value: '9223372036854775807'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:remote.copy.lag.ms,Value:-1}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[remote.copy.lag.ms].ConfigSource: 1
    Topics[0].Configs[remote.copy.lag.ms].Value: '-1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:remote.copy.lag.ms,Value:9223372036854775807}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[remote.copy.lag.ms].ConfigSource: 1
    Topics[0].Configs[remote.copy.lag.ms].Value: '9223372036854775807'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:remote.log.copy.disable,Value:false}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[remote.log.copy.disable].ConfigSource: 1
    Topics[0].Configs[remote.log.copy.disable].Value: 'false'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:remote.log.delete.on.disable,Value:true}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[remote.log.delete.on.disable].ConfigSource: 1
    Topics[0].Configs[remote.log.delete.on.disable].Value: 'true'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:remote.storage.enable,Value:false}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[remote.storage.enable].ConfigSource: 1
    Topics[0].Configs[remote.storage.enable].Value: 'false'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:retention.bytes,Value:-5}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.bytes].ConfigSource: 1
    Topics[0].Configs[retention.bytes].Value: '-5'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:retention.bytes,Value:0}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.bytes].ConfigSource: 1
    Topics[0].Configs[retention.bytes].Value: '0'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:retention.bytes,Value:9223372036854775807}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.bytes].ConfigSource: 1
    Topics[0].Configs[retention.bytes].Value: '9223372036854775807'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:retention.ms,Value: 1000 }'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: ' 1000 '
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:retention.ms,Value:+5}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '+5'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:retention.ms,Value:-1}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '-1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:retention.ms,Value:0}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '0'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: valid'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'missing-topic: Topics.Name = $length:242'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '60000'
    Topics[0].Name: $length:242
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    5 6:
    - 'missing-topic: Topics.Name = $length:242'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '60000'
    Topics[0].Name: $length:242
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
- cases:
    '7':
    - 'missing-topic: Topics.Name = $length:249'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '60000'
    Topics[0].Name: $length:249
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    5 6:
    - 'missing-topic: Topics.Name = $length:249'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '60000'
    Topics[0].Name: $length:249
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
- cases:
    '7':
    - 'missing-topic: Topics.Configs repeated'
    - 'missing-topic: Topics.NumPartitions negative'
    - 'missing-topic: Topics.ReplicationFactor negative'
    - 'missing-topic: timeoutMs maximum'
    - 'missing-topic: unknown tag'
    - 'missing-topic: valid'
    - 'missing-topic: validateOnly true'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '60000'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    5 6:
    - 'missing-topic: Topics.Configs repeated'
    - 'missing-topic: Topics.NumPartitions negative'
    - 'missing-topic: Topics.ReplicationFactor negative'
    - 'missing-topic: timeoutMs maximum'
    - 'missing-topic: unknown tag'
    - 'missing-topic: valid'
    - 'missing-topic: validateOnly true'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '60000'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
- cases:
    '7':
    - 'missing-topic: Topics.NumPartitions unknown'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '60000'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 7
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    5 6:
    - 'missing-topic: Topics.NumPartitions unknown'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '60000'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 7
    Topics[0].ReplicationFactor: 1
- cases:
    '7':
    - 'missing-topic: Topics.Name unknown'
    - 'shared-topic: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '60000'
    Topics[0].Name: $unknown
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    5 6:
    - 'missing-topic: Topics.Name unknown'
    - 'shared-topic: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '60000'
    Topics[0].Name: $unknown
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:retention.ms,Value:9223372036854775807}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[retention.ms].ConfigSource: 1
    Topics[0].Configs[retention.ms].Value: '9223372036854775807'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:segment.bytes,Value:1048576}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[segment.bytes].ConfigSource: 1
    Topics[0].Configs[segment.bytes].Value: '1048576'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:segment.bytes,Value:2147483647}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[segment.bytes].ConfigSource: 1
    Topics[0].Configs[segment.bytes].Value: '2147483647'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:segment.index.bytes,Value:41943040}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[segment.index.bytes].ConfigSource: 1
    Topics[0].Configs[segment.index.bytes].Value: '41943040'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:segment.jitter.ms,Value:1000}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[segment.jitter.ms].ConfigSource: 1
    Topics[0].Configs[segment.jitter.ms].Value: '1000'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:segment.ms,Value:1}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[segment.ms].ConfigSource: 1
    Topics[0].Configs[segment.ms].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:segment.ms,Value:10000}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[segment.ms].ConfigSource: 1
    Topics[0].Configs[segment.ms].Value: '10000'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:segment.ms,Value:9223372036854775807}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[segment.ms].ConfigSource: 1
    Topics[0].Configs[segment.ms].Value: '9223372036854775807'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:unclean.leader.election.enable,Value:FALSE}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[unclean.leader.election.enable].ConfigSource: 1
    Topics[0].Configs[unclean.leader.election.enable].Value: 'FALSE'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:unclean.leader.election.enable,Value:true}'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Configs[unclean.leader.election.enable].ConfigSource: 1
    Topics[0].Configs[unclean.leader.election.enable].Value: 'true'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    '7':
    - 'assigned, missing-topic: Topics.Assignments empty'
    - 'assigned, missing-topic: timeoutMs maximum'
    - 'assigned, missing-topic: unknown tag'
    - 'assigned, missing-topic: valid'
    - 'assigned, missing-topic: validateOnly true'
    - 'missing-topic: Topics.Configs empty'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    5 6:
    - 'assigned, missing-topic: Topics.Assignments empty'
    - 'assigned, missing-topic: timeoutMs maximum'
    - 'assigned, missing-topic: unknown tag'
    - 'assigned, missing-topic: valid'
    - 'assigned, missing-topic: validateOnly true'
    - 'missing-topic: Topics.Configs empty'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $topic
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
- cases:
    '7':
    - 'assigned, missing-topic: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $unknown
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
    Topics[0].TopicId: set
- cases:
    5 6:
    - 'assigned, missing-topic: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Configs[min.insync.replicas].ConfigSource: 3
    Topics[0].Configs[min.insync.replicas].Value: '1'
    Topics[0].Name: $unknown
    Topics[0].NumPartitions: 1
    Topics[0].ReplicationFactor: 1
- cases:
    2 3 4 5 6 7:
    - 'assigned, missing-topic: Topics.Name maximum'
    - 'missing-topic: Topics.Name maximum'
    - 'shared-topic: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: -1
    Topics[0].Name: $length:32767
- cases:
    2 3 4 5 6 7:
    - 'assigned, missing-topic: Topics.Configs.Name maximum'
    - 'missing-topic: Topics.Configs.Name maximum'
    - 'missing-topic: Topics.Configs.Value maximum'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: -1
    Topics[0].Name: $topic
- cases:
    2 3 4 5 6 7:
    - 'missing-topic: Topics.Name = $length:250'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: $length:250
- cases:
    2 3 4 5 6 7:
    - 'missing-topic: Topics.Name = .'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: .
- cases:
    2 3 4 5 6 7:
    - 'missing-topic: Topics.Name = ..'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: ..
- cases:
    2 3 4 5 6 7:
    - 'missing-topic: Topics.Name = a b'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: a b
- cases:
    2 3 4 5 6 7:
    - 'missing-topic: Topics.Name = a/b'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: a/b
- cases:
    2 3 4 5 6 7:
    - 'missing-topic: Topics.Name = é'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: é
- cases:
    2 3 4 5 6 7:
    - 'assigned, missing-topic: Topics.Name empty'
    - 'missing-topic: Topics.Name empty'
    - 'shared-topic: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
- cases:
    2 3 4 5 6 7:
    - 'shared-topic: Topics.Assignments repeated'
    - 'shared-topic: Topics.Assignments.BrokerIds repeated'
    - 'shared-topic: Topics.Assignments.BrokerIds[0] maximum'
    - 'shared-topic: Topics.Assignments.BrokerIds[0] minimum'
    - 'shared-topic: Topics.Assignments.BrokerIds[0] negative'
    - 'shared-topic: Topics.Assignments.BrokerIds[0] unknown'
    - 'shared-topic: Topics.Assignments.PartitionIndex maximum'
    - 'shared-topic: Topics.Assignments.PartitionIndex minimum'
    - 'shared-topic: Topics.Assignments.PartitionIndex negative'
    - 'shared-topic: Topics.Assignments.PartitionIndex unknown'
    - 'shared-topic: Topics.Configs empty'
    - 'shared-topic: Topics.Configs repeated'
    - 'shared-topic: Topics.Configs.Name empty'
    - 'shared-topic: Topics.Configs.Name maximum'
    - 'shared-topic: Topics.Configs.Name unknown'
    - 'shared-topic: Topics.Configs.Value empty'
    - 'shared-topic: Topics.Configs.Value maximum'
    - 'shared-topic: Topics.Configs.Value null'
    - 'shared-topic: Topics.Configs.Value unknown'
    - 'shared-topic: Topics.NumPartitions minimum'
    - 'shared-topic: Topics.NumPartitions negative'
    - 'shared-topic: Topics.NumPartitions unknown'
    - 'shared-topic: Topics.NumPartitions zero'
    - 'shared-topic: Topics.ReplicationFactor maximum'
    - 'shared-topic: Topics.ReplicationFactor minimum'
    - 'shared-topic: Topics.ReplicationFactor negative'
    - 'shared-topic: Topics.ReplicationFactor unknown'
    - 'shared-topic: Topics.ReplicationFactor zero'
    - 'shared-topic: timeoutMs maximum'
    - 'shared-topic: valid'
    - 'shared-topic: validateOnly true'
    5 6 7:
    - 'shared-topic: unknown tag'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 36
    Topics[0].Name: $topic
- cases:
    2 3 4 5 6 7:
    - 'missing-topic: Topics.NumPartitions minimum'
    - 'missing-topic: Topics.NumPartitions zero'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 37
    Topics[0].Name: $topic
- cases:
    2 3 4 5 6 7:
    - 'missing-topic: Topics.ReplicationFactor maximum'
    - 'missing-topic: Topics.ReplicationFactor minimum'
    - 'missing-topic: Topics.ReplicationFactor unknown'
    - 'missing-topic: Topics.ReplicationFactor zero'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 38
    Topics[0].Name: $topic
- cases:
    2 3 4 5 6 7:
    - 'assigned, missing-topic: Topics.Assignments repeated'
    - 'assigned, missing-topic: Topics.Assignments.BrokerIds empty'
    - 'assigned, missing-topic: Topics.Assignments.BrokerIds repeated'
    - 'assigned, missing-topic: Topics.Assignments.BrokerIds[0] maximum'
    - 'assigned, missing-topic: Topics.Assignments.BrokerIds[0] minimum'
    - 'assigned, missing-topic: Topics.Assignments.BrokerIds[0] negative'
    - 'assigned, missing-topic: Topics.Assignments.BrokerIds[0] unknown'
    - 'assigned, missing-topic: Topics.Assignments.BrokerIds[0] zero'
    - 'assigned, missing-topic: Topics.Assignments.PartitionIndex maximum'
    - 'assigned, missing-topic: Topics.Assignments.PartitionIndex minimum'
    - 'assigned, missing-topic: Topics.Assignments.PartitionIndex negative'
    - 'assigned, missing-topic: Topics.Assignments.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 39
    Topics[0].Name: $topic
- cases:
    2 3 4 5 6 7:
    - 'assigned, missing-topic: Topics.Configs repeated'
    - 'assigned, missing-topic: Topics.Configs.Name unknown'
    - 'assigned, missing-topic: Topics.Configs.Value maximum'
    - 'assigned, missing-topic: Topics.Configs.Value null'
    - 'assigned, missing-topic: Topics.Configs.Value unknown'
    - 'missing-topic: Topics.Configs.Name empty'
    - 'missing-topic: Topics.Configs.Name unknown'
    - 'missing-topic: Topics.Configs.Value empty'
    - 'missing-topic: Topics.Configs.Value null'
    - 'missing-topic: Topics.Configs.Value unknown'
    '7':
    - 'setting, missing-topic: Topics.Configs = {Name:cleanup.policy,Value:Compact}'
    - 'setting, missing-topic: Topics.Configs = {Name:cleanup.policy,Value:compress}'
    - 'setting, missing-topic: Topics.Configs = {Name:compression.gzip.level,Value:0}'
    - 'setting, missing-topic: Topics.Configs = {Name:compression.lz4.level,Value:18}'
    - 'setting, missing-topic: Topics.Configs = {Name:compression.type,Value:LZ4}'
    - 'setting, missing-topic: Topics.Configs = {Name:compression.type,Value:none}'
    - 'setting, missing-topic: Topics.Configs = {Name:compression.zstd.level,Value:23}'
    - 'setting, missing-topic: Topics.Configs = {Name:delete.retention.ms,Value:-1}'
    - 'setting, missing-topic: Topics.Configs = {Name:errors.deadletterqueue.group.enable,Value:1}'
    - 'setting, missing-topic: Topics.Configs = {Name:flush.messages,Value:0}'
    - 'setting, missing-topic: Topics.Configs = {Name:follower.replication.throttled.replicas,Value:x}'
    - 'setting, missing-topic: Topics.Configs = {Name:local.retention.ms,Value:-3}'
    - 'setting, missing-topic: Topics.Configs = {Name:max.compaction.lag.ms,Value:0}'
    - 'setting, missing-topic: Topics.Configs = {Name:max.decompressed.message.bytes,Value:0}'
    - 'setting, missing-topic: Topics.Configs = {Name:max.decompressed.message.bytes,Value:2147483640}'
    - 'setting, missing-topic: Topics.Configs = {Name:max.message.bytes,Value:2147483648}'
    - 'setting, missing-topic: Topics.Configs = {Name:message.format.version,Value:2.8}'
    - 'setting, missing-topic: Topics.Configs = {Name:message.timestamp.type,Value:createtime}'
    - 'setting, missing-topic: Topics.Configs = {Name:min.cleanable.dirty.ratio,Value:1.1}'
    - 'setting, missing-topic: Topics.Configs = {Name:min.insync.replicas,Value:0}'
    - 'setting, missing-topic: Topics.Configs = {Name:preallocate,Value:yes}'
    - 'setting, missing-topic: Topics.Configs = {Name:remote.copy.lag.bytes,Value:-2}'
    - 'setting, missing-topic: Topics.Configs = {Name:remote.copy.lag.ms,Value:-2}'
    - 'setting, missing-topic: Topics.Configs = {Name:remote.storage.enable,Value:true}'
    - 'setting, missing-topic: Topics.Configs = {Name:retention.ms,Value:-2}'
    - 'setting, missing-topic: Topics.Configs = {Name:retention.ms,Value:1d}'
    - 'setting, missing-topic: Topics.Configs = {Name:segment.bytes,Value:1048575}'
    - 'setting, missing-topic: Topics.Configs = {Name:segment.index.bytes,Value:3}'
    - 'setting, missing-topic: Topics.Configs = {Name:segment.ms,Value:0}'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 40
    Topics[0].Name: $topic
- cases:
    2 3 4 5 6 7:
    - 'assigned, missing-topic: Topics repeated'
    - 'assigned, missing-topic: Topics.NumPartitions maximum'
    - 'assigned, missing-topic: Topics.NumPartitions minimum'
    - 'assigned, missing-topic: Topics.NumPartitions unknown'
    - 'assigned, missing-topic: Topics.NumPartitions zero'
    - 'assigned, missing-topic: Topics.ReplicationFactor maximum'
    - 'assigned, missing-topic: Topics.ReplicationFactor minimum'
    - 'assigned, missing-topic: Topics.ReplicationFactor unknown'
    - 'assigned, missing-topic: Topics.ReplicationFactor zero'
    - 'missing-topic: Topics repeated'
    - 'missing-topic: Topics.Assignments repeated'
    - 'missing-topic: Topics.Assignments.BrokerIds repeated'
    - 'missing-topic: Topics.Assignments.BrokerIds[0] maximum'
    - 'missing-topic: Topics.Assignments.BrokerIds[0] minimum'
    - 'missing-topic: Topics.Assignments.BrokerIds[0] negative'
    - 'missing-topic: Topics.Assignments.BrokerIds[0] unknown'
    - 'missing-topic: Topics.Assignments.PartitionIndex maximum'
    - 'missing-topic: Topics.Assignments.PartitionIndex minimum'
    - 'missing-topic: Topics.Assignments.PartitionIndex negative'
    - 'missing-topic: Topics.Assignments.PartitionIndex unknown'
    - 'shared-topic: Topics repeated'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 42
    Topics[0].Name: $topic
- cases:
    2 3 4 5 6 7:
    - 'missing-topic: Topics.NumPartitions maximum'
    - 'shared-topic: Topics.NumPartitions maximum'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 44
    Topics[0].Name: $topic
- cases:
    2 3 4:
    - 'missing-topic: Topics.Name = $length:242'
  response:
    Topics.length: 1
    Topics[0].Name: $length:242
- cases:
    2 3 4:
    - 'missing-topic: Topics.Name = $length:249'
  response:
    Topics.length: 1
    Topics[0].Name: $length:249
- cases:
    2 3 4:
    - 'assigned, missing-topic: Topics.Assignments empty'
    - 'assigned, missing-topic: timeoutMs maximum'
    - 'assigned, missing-topic: valid'
    - 'assigned, missing-topic: validateOnly true'
    - 'missing-topic: Topics.Configs empty'
    - 'missing-topic: Topics.Configs repeated'
    - 'missing-topic: Topics.NumPartitions negative'
    - 'missing-topic: Topics.NumPartitions unknown'
    - 'missing-topic: Topics.ReplicationFactor negative'
    - 'missing-topic: timeoutMs maximum'
    - 'missing-topic: valid'
    - 'missing-topic: validateOnly true'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
- cases:
    2 3 4:
    - 'assigned, missing-topic: Topics.Name unknown'
    - 'missing-topic: Topics.Name unknown'
    - 'shared-topic: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $unknown
- cases:
    2 3 4 5 6 7:
    - 'assigned, missing-topic: Topics empty'
    - 'missing-topic: Topics empty'
    - 'shared-topic: Topics empty'
  response: {}
