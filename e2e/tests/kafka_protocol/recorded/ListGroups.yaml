# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '5':
    - 'completing-group: unknown tag'
    - 'completing-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: CompletingRebalance
    Groups[0].GroupType: classic
    Groups[0].ProtocolType: consumer
- cases:
    '4':
    - 'completing-group: unknown tag'
    - 'completing-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: CompletingRebalance
    Groups[0].ProtocolType: consumer
- cases:
    '5':
    - 'abandoned-group: unknown tag'
    - 'abandoned-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
    Groups[0].GroupType: classic
    Groups[0].ProtocolType: consumer
- cases:
    '5':
    - 'empty-group: unknown tag'
    - 'empty-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
    Groups[0].GroupType: classic
- cases:
    '5':
    - 'abandoned-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
    Groups[0].GroupType: consumer
    Groups[0].ProtocolType: consumer
- cases:
    '5':
    - 'empty-share-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
    Groups[0].GroupType: share
    Groups[0].ProtocolType: share
- cases:
    '4':
    - 'abandoned-consumer-group: valid'
    - 'abandoned-group: unknown tag'
    - 'abandoned-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
    Groups[0].ProtocolType: consumer
- cases:
    '4':
    - 'empty-group: unknown tag'
    - 'empty-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
- cases:
    '5':
    - 'rebalancing-group: unknown tag'
    - 'rebalancing-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: PreparingRebalance
    Groups[0].GroupType: classic
    Groups[0].ProtocolType: consumer
- cases:
    '4':
    - 'rebalancing-group: unknown tag'
    - 'rebalancing-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: PreparingRebalance
    Groups[0].ProtocolType: consumer
- cases:
    '5':
    - 'away-consumer-group: valid'
    - 'reconciling-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Reconciling
    Groups[0].GroupType: consumer
    Groups[0].ProtocolType: consumer
- cases:
    '4':
    - 'away-consumer-group: valid'
    - 'reconciling-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Reconciling
    Groups[0].ProtocolType: consumer
- cases:
    '5':
    - 'stable-group: StatesFilter = [ Stable ]'
    - 'stable-group: StatesFilter = [Empty,Stable]'
    - 'stable-group: StatesFilter = [Stable]'
    - 'stable-group: StatesFilter = [stable]'
    - 'stable-group: TypesFilter = [Classic]'
    - 'stable-group: TypesFilter = [classic]'
    - 'stable-group: unknown tag'
    - 'stable-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].GroupType: classic
    Groups[0].ProtocolType: consumer
- cases:
    '5':
    - 'consumer-group: TypesFilter = [consumer]'
    - 'consumer-group: valid'
    - 'static-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].GroupType: consumer
    Groups[0].ProtocolType: consumer
- cases:
    '5':
    - 'share-group: TypesFilter = [share]'
    - 'share-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].GroupType: share
    Groups[0].ProtocolType: share
- cases:
    '4':
    - 'consumer-group: valid'
    - 'stable-group: StatesFilter = [ Stable ]'
    - 'stable-group: StatesFilter = [Empty,Stable]'
    - 'stable-group: StatesFilter = [Stable]'
    - 'stable-group: StatesFilter = [stable]'
    - 'stable-group: unknown tag'
    - 'stable-group: valid'
    - 'static-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].ProtocolType: consumer
- cases:
    0 1 2 3:
    - 'abandoned-group: valid'
    - 'completing-group: valid'
    - 'rebalancing-group: valid'
    - 'stable-group: valid'
    '3':
    - 'abandoned-group: unknown tag'
    - 'completing-group: unknown tag'
    - 'rebalancing-group: unknown tag'
    - 'stable-group: unknown tag'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].ProtocolType: consumer
- cases:
    0 1 2 3:
    - 'empty-group: valid'
    '3':
    - 'empty-group: unknown tag'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
- cases:
    4 5:
    - 'abandoned-group: StatesFilter repeated'
    - 'abandoned-group: StatesFilter[0] maximum'
    - 'abandoned-group: StatesFilter[0] unknown'
    - 'completing-group: StatesFilter repeated'
    - 'completing-group: StatesFilter[0] maximum'
    - 'completing-group: StatesFilter[0] unknown'
    - 'empty-group: StatesFilter repeated'
    - 'empty-group: StatesFilter[0] maximum'
    - 'empty-group: StatesFilter[0] unknown'
    - 'rebalancing-group: StatesFilter repeated'
    - 'rebalancing-group: StatesFilter[0] maximum'
    - 'rebalancing-group: StatesFilter[0] unknown'
    - 'stable-group: StatesFilter = [Empty]'
    - 'stable-group: StatesFilter repeated'
    - 'stable-group: StatesFilter[0] maximum'
    - 'stable-group: StatesFilter[0] unknown'
    '5':
    - 'abandoned-group: TypesFilter repeated'
    - 'abandoned-group: TypesFilter[0] maximum'
    - 'abandoned-group: TypesFilter[0] unknown'
    - 'completing-group: TypesFilter repeated'
    - 'completing-group: TypesFilter[0] maximum'
    - 'completing-group: TypesFilter[0] unknown'
    - 'consumer-group: TypesFilter = [classic]'
    - 'empty-group: TypesFilter repeated'
    - 'empty-group: TypesFilter[0] maximum'
    - 'empty-group: TypesFilter[0] unknown'
    - 'rebalancing-group: TypesFilter repeated'
    - 'rebalancing-group: TypesFilter[0] maximum'
    - 'rebalancing-group: TypesFilter[0] unknown'
    - 'share-group: TypesFilter = [consumer]'
    - 'stable-group: TypesFilter = [consumer]'
    - 'stable-group: TypesFilter repeated'
    - 'stable-group: TypesFilter[0] maximum'
    - 'stable-group: TypesFilter[0] unknown'
  response: {}
