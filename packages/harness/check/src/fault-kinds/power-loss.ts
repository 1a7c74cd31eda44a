// The `power-loss` fault crashes a node without notice to its peers, and loses the writes that its programs had
// not synced to disk.
import type { NodeFaultDescriptor } from './descriptor.js';

/** If `seed` is omitted, the daemon picks one. It records that seed in the fault if a simulated disk uses it. */
export const powerLoss: NodeFaultDescriptor<{ readonly seed?: number | undefined }> = {
  target: 'node',
  help: 'kill a node, and drop or tear the writes that it had not synced to disk',
  past: 'powered off',
  parameters: {
    seed: {
      flag: 'seed',
      value: 'number',
      help: 'seed that chooses which unsynced writes etcd loses, except on a --disk (default: random)',
      isOptional: true,
    },
  },
  buttons: [{ label: 'Cut power', values: {} }],
  action: 'kill',
  losesUnsyncedData: true,
  chooseValues: (degree) => ({ seed: Math.floor(degree * 2 ** 31) }),
  listAmounts: ({ seed }) => (seed === undefined ? [] : [`seed ${seed}`]),
  formatLabel: () => 'lost power',
  formatInjection: (nodes, { seed }) =>
    `${nodes} lost power${seed === undefined ? '' : `, seed ${seed}`}`,
};
