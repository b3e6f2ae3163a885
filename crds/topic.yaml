# Made from crds/src by `cargo xtask codegen`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: topics.headwater.dev
spec:
  group: headwater.dev
  names:
    categories:
    - headwater
    kind: Topic
    plural: topics
    shortNames:
    - hwt
    singular: topic
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - jsonPath: .status.partitions
      name: Partitions
      type: integer
    - jsonPath: .status.effective.replicationFactor
      name: Replicas
      type: integer
    - jsonPath: .status.inSyncPartitions
      name: In-Sync
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.topicName
      name: Topic
      priority: 1
      type: string
    - jsonPath: .status.topicId
      name: Topic ID
      priority: 1
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'A topic of a Headwater cluster: a named log in partitions. Its name in the cluster is namespace/name. Deleting the resource keeps the records unless spec.deletionPolicy is Delete.'
        properties:
          spec:
            description: What a topic shall be.
            properties:
              clusterRef:
                description: The Cluster that holds the topic. Cannot be changed once the topic exists.
                properties:
                  name:
                    description: Name of the Cluster.
                    maxLength: 63
                    minLength: 1
                    type: string
                  namespace:
                    description: |-
                      Namespace of the Cluster. Unset: that of this resource. The Cluster must allow it by
                      `spec.topicNamespaces`.
                    maxLength: 63
                    minLength: 1
                    nullable: true
                    type: string
                required:
                - name
                type: object
              compression:
                description: How the broker compresses batches that it builds itself.
                enum:
                - none
                - gzip
                - snappy
                - lz4
                - zstd
                nullable: true
                type: string
              config:
                additionalProperties:
                  x-kubernetes-int-or-string: true
                description: |-
                  The rest of a topic's settings: `segment_bytes`, `segment_time`, `timestamp_ahead_max` and
                  `cleanup_policy`, with values as in the broker's configuration, such as `64MiB` and `1d`.
                maxProperties: 64
                type: object
                x-kubernetes-validations:
                - message: spec.config knows segment_bytes, segment_time, timestamp_ahead_max and cleanup_policy; everything else has a field of its own in spec
                  rule: self.all(k, k in ['segment_bytes', 'segment_time', 'timestamp_ahead_max', 'cleanup_policy'])
              deletionPolicy:
                default: Retain
                description: |-
                  What becomes of the records when this resource is deleted: `Retain` keeps them, and applying
                  the resource again finds them; `Delete` deletes the topic, for good.
                enum:
                - Retain
                - Delete
                type: string
              durability:
                description: When a batch counts as stored.
                enum:
                - fsync
                - replicated
                nullable: true
                type: string
              localRetention:
                description: |-
                  How long copies of what is in the tier stay on the brokers' disks; after that they are read
                  from the tier. Copies that are gone do not come back. Changed without a restart.
                nullable: true
                properties:
                  size:
                    description: |-
                      Drop the oldest copies while a partition takes more than this on a broker's disk: as in
                      `retention`, such as `5Gi`, or `0` for as soon as they are in the tier, or `unlimited`.
                      Unset: the cluster's default.
                    maxLength: 24
                    nullable: true
                    pattern: ^([0-9.]+ *([KMGTkmgt][Ii]?)?[Bb]?|forever|unlimited|unbounded|-1)$
                    x-kubernetes-int-or-string: true
                  time:
                    description: |-
                      Drop copies this long after the records were appended: as in `retention`, such as `12h`, or
                      `0s` for as soon as they are in the tier, or `forever` for as long as the records. Unset: the
                      cluster's default.
                    maxLength: 24
                    nullable: true
                    pattern: ^(([0-9.]+ *(ms|min|[smhdw]) *)+|0|forever|unlimited|unbounded|-1)$
                    type: string
                type: object
              maxMessageBytes:
                description: |-
                  The largest batch that is accepted, as stored, such as `1Mi`; from 1Ki to 16Mi. Unset: the
                  cluster's default.
                maxLength: 24
                nullable: true
                pattern: ^[0-9.]+ *([KMGTkmgt][Ii]?)?[Bb]?$
                x-kubernetes-int-or-string: true
              minInSyncReplicas:
                description: |-
                  Refuse writes that ask for all acknowledgements while fewer replicas than this are in sync.
                  Unset: the cluster's rule, shown in `status.effective`.
                format: int32
                maximum: 15.0
                minimum: 1.0
                nullable: true
                type: integer
              partitions:
                default: 1
                description: |-
                  How many partitions. Once the topic exists it can be raised, never lowered. Raising it sends
                  keys to other partitions from then on.
                format: int32
                maximum: 10000.0
                minimum: 1.0
                type: integer
              replicationFactor:
                description: |-
                  How many brokers hold each partition. Can be changed on a live topic, see `status.plan`.
                  Unset: a new topic gets 3, or one for each broker of a smaller cluster, and keeps that number.
                format: int32
                maximum: 15.0
                minimum: 1.0
                nullable: true
                type: integer
              retention:
                description: How long records are kept. Changed without a restart.
                nullable: true
                properties:
                  size:
                    description: |-
                      Delete the oldest segments while a partition is larger than this: bytes, or a number with a
                      unit such as `50Gi` or `50G`, or `unlimited`. Unset: the cluster's default.
                    maxLength: 24
                    nullable: true
                    pattern: ^([0-9.]+ *([KMGTkmgt][Ii]?)?[Bb]?|forever|unlimited|unbounded|-1)$
                    x-kubernetes-int-or-string: true
                  time:
                    description: |-
                      Delete records this long after they were appended: numbers with `ms`, `s`, `m`, `h`, `d` or
                      `w` such as `7d` or `1h30m`, or `forever`. Unset: the cluster's default.
                    maxLength: 24
                    nullable: true
                    pattern: ^(([0-9.]+ *(ms|min|[smhdw]) *)+|0|forever|unlimited|unbounded|-1)$
                    type: string
                type: object
              tiering:
                description: |-
                  Whether sealed segments are uploaded to the Cluster's tier. Turning it off uploads nothing
                  more; what is in the tier stays there and stays readable until retention takes it. Without
                  effect in a Cluster without `spec.tier`. Unset: the cluster's default. Changed without a
                  restart.
                nullable: true
                type: boolean
              topicName:
                description: |-
                  Name of the topic in the cluster, within this resource's namespace: letters, digits, `.`,
                  `_` and `-`. Unset: the resource's name. Cannot be changed once the topic
                  exists. Names that begin with `__headwater` are the cluster's own.
                maxLength: 249
                minLength: 1
                nullable: true
                pattern: ^[a-zA-Z0-9._-]+$
                type: string
                x-kubernetes-validations:
                - message: 'spec.topicName cannot be `.` or `..` or begin with `__headwater`: those names are the cluster''s own'
                  rule: '!self.startsWith(''__headwater'') && self != ''.'' && self != ''..'''
            required:
            - clusterRef
            type: object
            x-kubernetes-validations:
            - message: 'spec.minInSyncReplicas cannot exceed spec.replicationFactor: no batch could be stored'
              rule: '!has(self.replicationFactor) || !has(self.minInSyncReplicas) || self.minInSyncReplicas <= self.replicationFactor'
          status:
            description: What the topic is. Holds nothing that moves with traffic.
            nullable: true
            properties:
              conditions:
                description: Ready, Reconciling and Stalled.
                items:
                  description: Condition contains details for one aspect of the current state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: lastTransitionTime is the last time the condition transitioned from one status to another. This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: message is a human readable message indicating details about the transition. This may be an empty string.
                      type: string
                    observedGeneration:
                      description: observedGeneration represents the .metadata.generation that the condition was set based upon. For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date with respect to the current state of the instance.
                      format: int64
                      type: integer
                    reason:
                      description: reason contains a programmatic identifier indicating the reason for the condition's last transition. Producers of specific condition types may define expected values and meanings for this field, and whether the values are considered a guaranteed API. The value should be a CamelCase string. This field may not be empty.
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              effective:
                description: The settings in force, defaults included.
                nullable: true
                properties:
                  compression:
                    description: How the broker compresses the batches that it builds itself.
                    type: string
                  durability:
                    description: When a batch counts as stored.
                    type: string
                  localRetentionSize:
                    description: |-
                      The oldest copies of what is in the tier leave a broker's disk while a partition takes more
                      than this there.
                    nullable: true
                    type: string
                  localRetentionTime:
                    description: |-
                      Copies of what is in the tier leave the brokers' disks this long after the records were
                      appended.
                    nullable: true
                    type: string
                  maxMessageBytes:
                    description: The largest batch that is accepted.
                    type: string
                  minInSyncReplicas:
                    description: Fewer in-sync replicas than this, and writes are refused.
                    format: int32
                    type: integer
                  replicationFactor:
                    description: How many brokers hold each partition.
                    format: int32
                    type: integer
                  retentionSize:
                    description: The oldest segments are deleted while a partition is larger than this.
                    type: string
                  retentionTime:
                    description: Records are deleted this long after they were appended.
                    type: string
                  tiering:
                    description: Whether sealed segments are uploaded, if the Cluster has a tier.
                    nullable: true
                    type: boolean
                required:
                - compression
                - durability
                - maxMessageBytes
                - minInSyncReplicas
                - replicationFactor
                - retentionSize
                - retentionTime
                type: object
              inSyncPartitions:
                description: How many of them have a leader and all replicas in sync.
                format: int32
                nullable: true
                type: integer
              leaders:
                description: Broker ids of the leaders in the order of the partitions, up to 64 partitions.
                items:
                  format: int32
                  type: integer
                type: array
              observedGeneration:
                description: The generation of the spec that this status is about.
                format: int64
                nullable: true
                type: integer
              partitions:
                description: How many partitions there are.
                format: int32
                nullable: true
                type: integer
              plan:
                description: |-
                  A change of the replication factor that is under way or recommended. It is written before
                  any data moves, and removed when all replicas are in sync.
                nullable: true
                properties:
                  bytes:
                    description: Bytes to copy between brokers. Segments that are only in the tier are not copied.
                    format: int64
                    type: integer
                  from:
                    description: The replication factor before.
                    format: int32
                    type: integer
                  minutes:
                    description: Estimated minutes of copying, at an assumed 50 MiB a second.
                    format: int64
                    type: integer
                  requested:
                    description: Whether `spec.replicationFactor` asks for it. Otherwise it is a recommendation.
                    type: boolean
                  risk:
                    description: What can go wrong during or after the change.
                    type: string
                  to:
                    description: The replication factor afterwards.
                    format: int32
                    type: integer
                required:
                - bytes
                - from
                - minutes
                - requested
                - risk
                - to
                type: object
              problemPartitions:
                description: The first 16 partitions that are not in sync.
                items:
                  description: A partition that is not as it should be.
                  properties:
                    partition:
                      description: Its number.
                      format: int32
                      type: integer
                    problem:
                      description: What is wrong with it.
                      type: string
                  required:
                  - partition
                  - problem
                  type: object
                type: array
              topicId:
                description: The topic's UUID. A topic that is deleted and made again has another.
                nullable: true
                type: string
              topicName:
                description: The topic's name in the cluster, `namespace/name`.
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: Topic
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.clusterRef
          message: 'spec.clusterRef cannot be changed once the topic exists: records do not move between clusters; declare a new Topic instead'
          rule: '!has(oldSelf.status) || !has(oldSelf.status.topicId) || self.spec.clusterRef == oldSelf.spec.clusterRef'
        - fieldPath: .spec.topicName
          message: 'spec.topicName cannot be changed once the topic exists: a topic cannot be renamed; declare a new Topic instead'
          rule: '!has(oldSelf.status) || !has(oldSelf.status.topicId) || (has(self.spec.topicName) ? self.spec.topicName : self.metadata.name) == (has(oldSelf.spec.topicName) ? oldSelf.spec.topicName : oldSelf.metadata.name)'
        - fieldPath: .spec.partitions
          message: 'spec.partitions cannot be less than status.partitions, and is 1 if it is not set: a partition that went away would take its records with it'
          rule: '!has(oldSelf.status) || !has(oldSelf.status.partitions) || self.spec.partitions >= oldSelf.status.partitions || self.spec.partitions >= oldSelf.spec.partitions'
    selectableFields:
    - jsonPath: .spec.clusterRef.name
    served: true
    storage: true
    subresources:
      status: {}
