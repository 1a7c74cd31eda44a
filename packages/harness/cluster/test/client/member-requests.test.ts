// Tests how a metric is read. The failover tests cover the requests to a running member.
import { expect, it } from 'vitest';
import { sumMetric } from '../../src/client/member-requests.js';

const text = `# TYPE sent counter
sent{to="a",type="MsgApp"} 1
sent{to="b",type="MsgApp"} 2
sent{to="b",subtype="MsgApp",type="MsgSnap"} 4
sent_bytes 1.5e+03
`;

it.for([
  ['all samples of a metric', 'sent', {}, 7],
  ['only the samples with a label', 'sent', { type: 'MsgApp' }, 3],
  ['only the samples with all labels', 'sent', { type: 'MsgApp', to: 'b' }, 2],
  ['a sample without labels', 'sent_bytes', {}, 1_500],
  ['no samples to 0', 'received', {}, 0],
] as const)('adds up %s', ([, name, labels, expected]) => {
  expect(sumMetric(text, name, labels)).toBe(expected);
});
