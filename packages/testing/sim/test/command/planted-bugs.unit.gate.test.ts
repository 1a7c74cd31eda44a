// Tests that the checkers detect bugs. Each test plants a bug and expects the output to name the
// violated invariant. The first test also shrinks the failing run and reruns the printed command.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { MvccStore } from '@corral/mvcc';
import { RaftNode } from '@corral/raft';
import type { Message, Ready } from '@corral/raft';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { parseCommand } from '../../src/command/args.js';
import type { Command } from '../../src/command/args.js';
import { exitCode, runCommand } from '../../src/command/command.js';
import { FileNode } from '../../src/disk/disk-tree.js';
import { explore } from '../../src/search/explore.js';

const outDir = mkdtempSync(join(tmpdir(), 'corral-sim-out-'));

afterAll(() => rmSync(outDir, { recursive: true }));

afterEach(() => {
  vi.restoreAllMocks();
});

it('detects a disk that loses synced writes, and shrinks the failing run', async () => {
  vi.spyOn(FileNode.prototype, 'markSynced').mockReturnValue(undefined);

  const result = await run('--seed 5 --profile crash --shrink');

  expect(result.code).toBe(exitCode.violation);
  expect(result.out).toMatch(/^violated "a member that nobody damaged starts"\.\n {2}n\d: /);
  expect(result.out).toContain('\nreproduce: corral-sim --seed 5 --profile crash\n');
  const page = readFileSync(join(outDir, 'trace.html'), 'utf8');
  expect(page).toMatch(/receives from client: client \d+ \w+ k\d/);
  expect(page.match(/<label/g)?.length).toBeLessThan(120);

  const [, shrunkArgs = ''] = /^smallest: corral-sim (.*)$/m.exec(result.out) ?? [];
  const shrunkResult = await run(shrunkArgs);

  expect(shrunkResult.out).toMatch(/^violated "a member that nobody damaged starts"/);
  expect(countFaults(shrunkResult.out)).toBeLessThan(countFaults(result.out));
});

it('detects a Raft core that sends messages before persisting its state', async () => {
  const ready: (this: RaftNode) => Ready = Reflect.get(RaftNode.prototype, 'ready');
  vi.spyOn(RaftNode.prototype, 'ready').mockImplementation(function (this: RaftNode) {
    const { messages, messagesAfterSave, ...rest } = ready.call(this);
    return { ...rest, messages: [...messages, ...messagesAfterSave], messagesAfterSave: [] };
  });

  const { out } = await run('--seed 1 --profile calm');

  expect(out).toMatch(
    /^violated "a promise is durable before it is spoken"\. .*\n {2}n\d announces/,
  );
  expect(out).not.toMatch(/\ba\d\b/);
});

it('detects a store that lists thousands of keys without yielding', async () => {
  vi.spyOn(MvccStore.prototype, 'rangeInParts').mockImplementation(function* (
    this: MvccStore,
    request,
  ) {
    yield* [];
    return this.range(request);
  });

  const { out } = await run('--seed 1 --profile load');

  expect(out).toMatch(
    /turns of a member are short"\.\n {2}n\d processed 15000 key versions in one event-loop tick; the limit is 12000/,
  );
});

it('ends a run without arguments at the violation that its search finds', async () => {
  const step: (this: RaftNode, message: Message) => void = Reflect.get(RaftNode.prototype, 'step');
  vi.spyOn(RaftNode.prototype, 'step').mockImplementation(function (this: RaftNode, message) {
    step.call(this, message.kind === 'voteRequest' ? { ...message, lastTerm: 1_000 } : message);
  });
  const seeds = Array.from({ length: 300 }, (_, i) => i + 1);
  const seed = seeds.find((candidate) => explore(candidate).violation !== undefined)!;
  // The clock stands still, so the last seed limits the run.
  const command = { ...parseOrThrow(['--out', outDir]), from: seed, to: seed };
  let output = '';
  const print = (text: string) => (output += text);

  const code = await runCommand(command, {
    clock: new ManualClock(),
    out: print,
    err: print,
    code: 'planted',
  });

  expect(code).toBe(exitCode.violation);
  expect(output).toContain(`\nreproduce: corral-sim search --seed ${seed}\n`);
  expect(output).not.toContain('simulating');
});

async function run(commandLine: string): Promise<{ out: string; code: number }> {
  const args = (commandLine.match(/'[^']*'|\S+/g) ?? []).map((arg) => arg.replaceAll("'", ''));
  let out = '';
  const code = await runCommand(parseOrThrow([...args, '--out', outDir]), {
    clock: systemClock,
    out: (text) => (out += text),
    err: () => undefined,
    code: 'planted',
  });
  return { out, code };
}

function parseOrThrow(args: readonly string[]): Command {
  const parsed = parseCommand(args, 0);
  if (parsed.kind !== 'command') throw new Error(`not a command: ${JSON.stringify(parsed)}`);
  return parsed.command;
}

function countFaults(out: string): number {
  const [line = ''] = /^faults: .*$/m.exec(out) ?? [];
  return (line.match(/\d+/g) ?? []).reduce((sum, count) => sum + Number(count), 0);
}
