import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { readEvents } from '../../../../src/nodes/docker/engine/events.js';

const eventLine = (attributes: Record<string, string>, action = 'start'): string =>
  `${JSON.stringify({ Type: 'container', Action: action, Actor: { Attributes: attributes } })}\n`;

it('reports node starts, exits, pauses and reboots from a stream split mid-line', async () => {
  const text =
    eventLine({ 'io.corral.node': 'n1' }) +
    eventLine({ name: 'discovery' }) +
    eventLine({ 'io.corral.node': 'n1' }, 'pause') +
    eventLine({ 'io.corral.node': 'w1', exitCode: '133' }, 'die') +
    eventLine({ 'io.corral.node': 'w2', exitCode: '137' }, 'die') +
    eventLine({ 'io.corral.node': 'w1' });
  const started: string[] = [];
  const exited: string[] = [];
  const paused: string[] = [];
  const shutdowns: string[] = [];

  const chunks = [text.slice(0, 30), text.slice(30, 200), text.slice(200)];
  await readEvents(Readable.from(chunks), {
    onStart: (node) => void started.push(node),
    onExit: (node) => void exited.push(node),
    onPause: (node) => void paused.push(node),
    onShutdown: (node) => void shutdowns.push(node),
  });

  expect(started).toEqual(['n1', 'w1']);
  expect(exited).toEqual(['w1', 'w2']);
  expect(paused).toEqual(['n1']);
  // w2 is not listed, because it was killed (exit code 137) and did not shut itself down.
  expect(shutdowns).toEqual(['w1']);
});
