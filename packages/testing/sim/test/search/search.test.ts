// Tests the search of the Raft core. command/sources.slow.test.ts runs it against edited sources.
import { RaftError, RaftNode } from '@corral/raft';
import type { Message, Ready } from '@corral/raft';
import { Scenario, runScript } from '@corral/raft/scenario';
import { formatSteps } from '@corral/raft/trace';
import { afterEach, expect, it, vi } from 'vitest';
import { explore } from '../../src/search/explore.js';
import { reduceScript } from '../../src/search/reduce.js';

const seeds = Array.from({ length: 300 }, (_, i) => i + 1);
const step: (this: RaftNode, message: Message) => void = Reflect.get(RaftNode.prototype, 'step');
const ready: (this: RaftNode) => Ready = Reflect.get(RaftNode.prototype, 'ready');

afterEach(() => {
  vi.restoreAllMocks();
});

it('finds no violation in the correct core', () => {
  expect(seeds.filter((seed) => explore(seed).violation !== undefined)).toEqual([]);
});

it('writes the same script for the same seed', () => {
  expect(explore(7).script).toEqual(explore(7).script);
  expect(explore(8).script).not.toEqual(explore(7).script);
});

it('writes valid scripts that reach the situations in which bugs hide', () => {
  const steps = seeds.slice(0, 60).flatMap((seed) => {
    const { trace, skipped } = runScript(explore(seed).script.join('\n'), `seed ${seed}`);
    expect(skipped.filter((line) => line.includes('"deliver'))).toEqual([]);
    return formatSteps(trace, Infinity);
  });
  const situations = [
    'deletes',
    'installs snapshot',
    'serves a read',
    'timeout now',
    'pre-vote yes',
    'loses power',
  ];

  expect(situations.filter((text) => !steps.some((line) => line.includes(text)))).toEqual([]);
});

it('chooses other settings if the core rejects their combination', () => {
  const boot: Scenario['boot'] = Reflect.get(Scenario.prototype, 'boot');
  vi.spyOn(Scenario.prototype, 'boot').mockImplementation(function (this: Scenario, config, logs) {
    if (config.checkQuorum === false) throw new RaftError('E_RAFT_CONFIG', 'it needs checkQuorum');
    boot.call(this, config, logs);
  });

  const settings = seeds.slice(0, 20).map((seed) => explore(seed).script[0]);

  expect(settings.join()).not.toContain('checkQuorum=off');
  expect(settings.join()).toContain('preVote=off');
});

it('finds and reduces a bug that needs a new kind of message', () => {
  // Each heartbeat comes with a message that makes the follower vote without comparing logs.
  const trusting = new WeakSet<RaftNode>();
  vi.spyOn(RaftNode.prototype, 'ready').mockImplementation(function (this: RaftNode) {
    const result = ready.call(this);
    const extra = result.messages
      .filter(({ kind }) => kind === 'heartbeat')
      .map(({ from, to, term }) => ({ kind: 'trust', from, to, term }) as unknown as Message);
    return { ...result, messages: [...result.messages, ...extra] };
  });
  vi.spyOn(RaftNode.prototype, 'step').mockImplementation(function (this: RaftNode, message) {
    if ((message.kind as string) === 'trust') trusting.add(this);
    const isTrusted = message.kind === 'voteRequest' && trusting.has(this);
    step.call(this, isTrusted ? { ...message, lastTerm: 1_000 } : message);
  });
  const invariant = 'leader completeness';
  const { script } = explore(
    seeds.find((seed) => explore(seed).violation?.invariant === invariant)!,
  );

  const reduced = reduceScript(script, invariant);

  expect(reduced.length).toBeLessThan(Math.min(script.length, 30));
  expect(reduced.join('\n')).toMatch(/^deliver n\d n\d trust/m);
  expect(runScript(reduced.join('\n'), 'reduced').trace.violation?.invariant).toBe(invariant);
});
