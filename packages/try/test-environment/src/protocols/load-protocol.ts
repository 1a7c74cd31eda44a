// Selects the protocol, etcd or Kubernetes, from the flags and loads its code on demand. This is
// the only place that makes this choice.
import type { ProtocolName } from '@corral/fault-proxy';
import type { BootFlags } from '../temporary-cluster/boot.js';
import type { CommandProtocol } from '../temporary-cluster/protocol.js';

const loaders: Readonly<Record<ProtocolName, () => Promise<CommandProtocol>>> = {
  etcd: async () => (await import('./etcd/protocol.js')).etcd,
  kubernetes: async () => (await import('./kubernetes/protocol.js')).kubernetes,
};

export function selectProtocolName({ kubernetes }: BootFlags): ProtocolName {
  return kubernetes === true ? 'kubernetes' : 'etcd';
}

export function loadProtocol(flags: BootFlags): Promise<CommandProtocol> {
  return loaders[selectProtocolName(flags)]();
}
