// Tests parsing Docker's container events.
import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { readEvents } from '../../../src/nodes/docker/engine/events.js';

const line = (attributes: Record<string, string>, action = 'start'): string =>
  `${JSON.stringify({ Type: 'container', Action: action, Actor: { Attributes: attributes } })}\n`;

it('reports node starts, exits and reboots from a stream split mid-line', async () => {
  const text =
    line({ 'io.corral.node': 'n1' }) +
    line({ name: 'discovery' }) +
    line({ 'io.corral.node': 'w1', exitCode: '133' }, 'die') +
    line({ 'io.corral.node': 'w2', exitCode: '137' }, 'die') +
    line({ 'io.corral.node': 'w1' });
  const seen: string[] = [];
  const ended: string[] = [];
  const orders: string[] = [];

  const pieces = [text.slice(0, 30), text.slice(30, 200), text.slice(200)];
  await readEvents(Readable.from(pieces), {
    onStart: (node) => void seen.push(node),
    onEnd: (node) => void ended.push(node),
    onOrder: (node) => void orders.push(node),
  });

  expect(seen).toEqual(['n1', 'w1']);
  expect(ended).toEqual(['w1', 'w2']);
  // w2 was killed (exit code 137), so it did not request its shutdown.
  expect(orders).toEqual(['w1']);
});
