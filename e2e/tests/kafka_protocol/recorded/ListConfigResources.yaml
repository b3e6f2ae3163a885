# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '1':
    - 'group-settings: ResourceTypes repeated'
    - 'group-settings: unknown tag'
    - 'group-settings: valid'
  response:
    ConfigResources.length: 1
    ConfigResources[0].ResourceName: $group
    ConfigResources[0].ResourceType: 32
- cases:
    '1':
    - 'shared-topic: ResourceTypes = 2'
  response:
    ConfigResources.length: 2
    ConfigResources[0].ResourceName: $topic
    ConfigResources[0].ResourceType: 2
    ConfigResources[1].ResourceName: written
    ConfigResources[1].ResourceType: 2
- cases:
    '1':
    - 'shared-topic: ResourceTypes = 4'
  response:
    ConfigResources.length: 3
    ConfigResources[0].ResourceName: '1'
    ConfigResources[0].ResourceType: 4
    ConfigResources[1].ResourceName: '2'
    ConfigResources[1].ResourceType: 4
    ConfigResources[2].ResourceName: '3'
    ConfigResources[2].ResourceType: 4
- cases:
    '1':
    - 'shared-topic: ResourceTypes = 8'
  response:
    ConfigResources.length: 3
    ConfigResources[0].ResourceName: '1'
    ConfigResources[0].ResourceType: 8
    ConfigResources[1].ResourceName: '2'
    ConfigResources[1].ResourceType: 8
    ConfigResources[2].ResourceName: '3'
    ConfigResources[2].ResourceType: 8
- cases:
    '1':
    - 'shared-topic: ResourceTypes empty'
  response:
    ConfigResources.length: 8
    ConfigResources[0].ResourceName: $topic
    ConfigResources[0].ResourceType: 2
    ConfigResources[1].ResourceName: '1'
    ConfigResources[1].ResourceType: 4
    ConfigResources[2].ResourceName: '1'
    ConfigResources[2].ResourceType: 8
    ConfigResources[3].ResourceName: '2'
    ConfigResources[3].ResourceType: 4
    ConfigResources[4].ResourceName: '2'
    ConfigResources[4].ResourceType: 8
    ConfigResources[5].ResourceName: '3'
    ConfigResources[5].ResourceType: 4
    ConfigResources[6].ResourceName: '3'
    ConfigResources[6].ResourceType: 8
    ConfigResources[7].ResourceName: written
    ConfigResources[7].ResourceType: 2
- cases:
    '1':
    - 'group-settings: ResourceTypes empty'
  response:
    ConfigResources.length: 9
    ConfigResources[0].ResourceName: $group
    ConfigResources[0].ResourceType: 32
    ConfigResources[1].ResourceName: $topic
    ConfigResources[1].ResourceType: 2
    ConfigResources[2].ResourceName: '1'
    ConfigResources[2].ResourceType: 4
    ConfigResources[3].ResourceName: '1'
    ConfigResources[3].ResourceType: 8
    ConfigResources[4].ResourceName: '2'
    ConfigResources[4].ResourceType: 4
    ConfigResources[5].ResourceName: '2'
    ConfigResources[5].ResourceType: 8
    ConfigResources[6].ResourceName: '3'
    ConfigResources[6].ResourceType: 4
    ConfigResources[7].ResourceName: '3'
    ConfigResources[7].ResourceType: 8
    ConfigResources[8].ResourceName: written
    ConfigResources[8].ResourceType: 2
- cases:
    '1':
    - 'group-settings: ResourceTypes[0] maximum'
    - 'group-settings: ResourceTypes[0] minimum'
    - 'group-settings: ResourceTypes[0] negative'
    - 'group-settings: ResourceTypes[0] unknown'
    - 'group-settings: ResourceTypes[0] zero'
    - 'shared-topic: ResourceTypes[0] maximum'
    - 'shared-topic: ResourceTypes[0] minimum'
    - 'shared-topic: ResourceTypes[0] negative'
    - 'shared-topic: ResourceTypes[0] unknown'
    - 'shared-topic: ResourceTypes[0] zero'
  response:
    ErrorCode: 35
- cases:
    '0':
    - 'group-settings: unknown tag'
    - 'group-settings: valid'
    0 1:
    - 'shared-topic: unknown tag'
    - 'shared-topic: valid'
    '1':
    - 'shared-topic: ResourceTypes = 16'
    - 'shared-topic: ResourceTypes repeated'
  response: {}
