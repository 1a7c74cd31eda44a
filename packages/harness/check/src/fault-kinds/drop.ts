// The `drop` fault makes a network link lose a fraction of its packets.
import type { LinkFaultDescriptor } from './descriptor.js';
import { formatPercent } from './parameters.js';

export const drop: LinkFaultDescriptor<{ readonly lossRatio: number }> = {
  target: 'link',
  help: 'drop packets on a link, such as n1:n3 (container nodes only)',
  past: 'made lossy',
  parameters: {
    lossRatio: {
      flag: 'loss',
      value: 'percent',
      help: 'percentage of packets to drop',
      usual: '30%',
      max: 1,
    },
  },
  buttons: [{ label: 'Drop', values: { lossRatio: 0.3 }, inputs: ['lossRatio'] }],
  notOnProcesses:
    'process nodes share one network stack, and TCP hides packet loss from them; cut or slow a link instead',
  chooseValues: (degree) => ({ lossRatio: 0.1 + degree * 0.4 }),
  probeValues: { lossRatio: 0 },
  linkRule: ({ lossRatio }) => ({ lossRatio }),
  listAmounts: ({ lossRatio }) => [formatPercent(lossRatio)],
  formatLabel: ({ lossRatio }) => `loses ${formatPercent(lossRatio)}`,
  formatReport: ({ lossRatio = '' }) => `drops ${lossRatio} of its packets`,
};
