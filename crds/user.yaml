# Made from crds/src by `cargo xtask codegen`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: users.headwater.dev
spec:
  group: headwater.dev
  names:
    categories:
    - headwater
    kind: User
    plural: users
    shortNames:
    - hwu
    singular: user
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - jsonPath: .status.principal
      name: Principal
      type: string
    - jsonPath: .status.secretName
      name: Secret
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: An application's login to a Headwater cluster, with permissions in its own namespace. The operator writes its client configuration to a Secret. Deleting the resource ends its sessions.
        properties:
          spec:
            description: The desired state of a user.
            properties:
              allow:
                description: |-
                  The user's permissions, all within its namespace. For a topic of another namespace, that
                  Topic lists the user in its own `spec.allow`.
                items:
                  description: A role on topics and groups of the user's namespace.
                  properties:
                    groups:
                      description: |-
                        Group names, or prefixes that end in `*`. `billing` covers that group of the namespace, and
                        the Kafka group id `<namespace>.billing`.
                      items:
                        maxLength: 256
                        pattern: ^([^*]+|[^*]*\*)$
                        type: string
                      maxItems: 64
                      type: array
                    producers:
                      description: Names of named producers, or prefixes that end in `*`.
                      items:
                        maxLength: 256
                        pattern: ^([^*]+|[^*]*\*)$
                        type: string
                      maxItems: 64
                      type: array
                    role:
                      description: The role.
                      enum:
                      - view
                      - produce
                      - consume
                      - admin
                      type: string
                    topics:
                      description: Topic names without the namespace, or prefixes that end in `*`.
                      items:
                        maxLength: 256
                        pattern: ^([^*]+|[^*]*\*)$
                        type: string
                      maxItems: 64
                      type: array
                  required:
                  - role
                  type: object
                  x-kubernetes-validations:
                  - message: 'spec.allow: name topics, groups or producers; * stands for all in the namespace'
                    rule: has(self.topics) || has(self.groups) || has(self.producers)
                maxItems: 64
                type: array
              clusterRef:
                description: The Cluster to log in to. It must have `spec.security`.
                properties:
                  name:
                    description: Name of the Cluster.
                    maxLength: 63
                    minLength: 1
                    type: string
                  namespace:
                    description: |-
                      Namespace of the Cluster. Defaults to this resource's namespace. The Cluster must allow this
                      resource's namespace in `spec.topicNamespaces`.
                    maxLength: 63
                    minLength: 1
                    nullable: true
                    type: string
                required:
                - name
                type: object
              passwordSecret:
                description: |-
                  Takes the password from an existing Secret. By default the operator generates one. After a
                  change, the previous password stays valid for a day.
                nullable: true
                properties:
                  key:
                    description: The key. Defaults to `password`.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  name:
                    description: Name of the Secret.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              quota:
                description: The user's own limits. Those of its namespace apply as well.
                nullable: true
                properties:
                  connections:
                    description: Open connections.
                    format: int64
                    minimum: 1.0
                    nullable: true
                    type: integer
                  consumeBytesPerSecond:
                    description: Consumed bytes per second, such as `10Mi`.
                    maxLength: 24
                    nullable: true
                    pattern: ^[0-9.]+ *([KMGTkmgt][Ii]?)?[Bb]?$
                    x-kubernetes-int-or-string: true
                  produceBytesPerSecond:
                    description: Produced bytes per second, such as `10Mi`.
                    maxLength: 24
                    nullable: true
                    pattern: ^[0-9.]+ *([KMGTkmgt][Ii]?)?[Bb]?$
                    x-kubernetes-int-or-string: true
                  requestsPerSecond:
                    description: Requests per second.
                    format: int64
                    minimum: 1.0
                    nullable: true
                    type: integer
                type: object
              secretName:
                description: Name of the Secret that the operator writes. Defaults to the resource's name.
                maxLength: 253
                minLength: 1
                nullable: true
                type: string
              serviceAccount:
                description: |-
                  Logs in with tokens of this ServiceAccount instead of a password. Project them with the
                  audience `headwater:<namespace>/<cluster>`, for at most 24 hours.
                maxLength: 253
                minLength: 1
                nullable: true
                type: string
            required:
            - allow
            - clusterRef
            type: object
            x-kubernetes-validations:
            - message: spec.serviceAccount and spec.passwordSecret exclude each other; remove one
              rule: '!has(self.serviceAccount) || !has(self.passwordSecret)'
          status:
            description: The most recently observed state of a user.
            nullable: true
            properties:
              conditions:
                description: The Ready, Reconciling and Stalled conditions.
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
              observedGeneration:
                description: The generation of the spec that this status reflects.
                format: int64
                nullable: true
                type: integer
              principal:
                description: The name under which rules and the audit log know the user.
                nullable: true
                type: string
              secretName:
                description: The Secret with the client configuration.
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: User
        type: object
    served: true
    storage: true
    subresources:
      status: {}
