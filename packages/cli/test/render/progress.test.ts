// Tests the progress output on a terminal, in a pipe and in CI, using a manual clock.
import { PassThrough } from 'node:stream';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { ProgressReporter } from '../../src/render/progress.js';
import type { Terminal } from '../../src/context/terminal.js';
import { nonInteractiveTerminal } from '../run-cli.js';

function createFixture(
  terminal: Partial<Terminal>,
  options: {
    readonly environment?: Record<string, string>;
    readonly quiet?: boolean;
    readonly signal?: AbortSignal;
  } = {},
): {
  readonly clock: ManualClock;
  readonly progress: ProgressReporter;
  readonly text: () => string;
} {
  let text = '';
  const clock = new ManualClock({ wallTime: Date.parse('2026-01-01T00:00:00Z') });
  const context = {
    streams: { stdout: () => undefined, stderr: (chunk: string) => void (text += chunk) },
    terminal: { ...nonInteractiveTerminal, ...terminal },
    ends: { stdin: undefined, stdout: new PassThrough(), stderr: new PassThrough() },
    folder: '/',
    environment: options.environment ?? {},
    home: '',
    signal: options.signal ?? new AbortController().signal,
    onLeave: () => undefined,
  };
  const quiet = options.quiet === true;
  const progress = new ProgressReporter({ context, clock, quiet, title: 'corral up x' });
  return { clock, progress, text: () => text };
}

const started = { kind: 'step', name: 'proof', state: 'started' } as const;
const done = { kind: 'step', name: 'proof', state: 'done', ms: 1234, text: 'read back' } as const;
const warning = { kind: 'warning', text: 'taken as "off"' } as const;

describe('progress output without a terminal', () => {
  it('prints a timestamped line per step, and heartbeats at growing intervals', async () => {
    const { clock, progress, text } = createFixture({});

    progress.on(started);
    await clock.advance(200_000);
    progress.on(done);
    await clock.advance(100_000);
    progress.close();

    expect(text()).toBe(
      '2026-01-01T00:00:05.000Z .. proof  5 s so far\n' +
        '2026-01-01T00:00:15.000Z .. proof  15 s so far\n' +
        '2026-01-01T00:00:35.000Z .. proof  35 s so far\n' +
        '2026-01-01T00:01:15.000Z .. proof  75 s so far\n' +
        '2026-01-01T00:02:15.000Z .. proof  135 s so far\n' +
        '2026-01-01T00:03:15.000Z .. proof  195 s so far\n' +
        '2026-01-01T00:03:20.000Z ok proof          read back  1.2 s\n',
    );
  });

  it('prints a new reason for a wait early, but not a new count', async () => {
    const { clock, progress, text } = createFixture({});

    progress.on(started);
    for (const reason of ['1 of 50', '2 of 50', '3 of 50', 'waiting for w1']) {
      progress.on({ ...started, progress: reason });
      await clock.advance(5_000);
    }

    expect(text().match(/proof .*/g)).toEqual([
      'proof 1 of 50  5 s so far',
      'proof 3 of 50  15 s so far',
      'proof waiting for w1  20 s so far',
    ]);
  });

  it("shows a step's progress without restarting its clock", async () => {
    const { clock, progress, text } = createFixture({});

    progress.on(started);
    await clock.advance(3_000);
    progress.on({ ...started, progress: '12 of 50' });
    await clock.advance(3_000);

    expect(text()).toBe('2026-01-01T00:00:05.000Z .. proof 12 of 50  5 s so far\n');
  });

  it('reports an unfinished step as failed and closes the GitHub log group', async () => {
    const { clock, progress, text } = createFixture(
      {},
      { environment: { GITHUB_ACTIONS: 'true' } },
    );

    progress.on(started);
    progress.on(done);
    progress.on(started);
    await clock.advance(2_000);
    progress.close();

    expect(text()).toBe(
      '::group::corral up x\n' +
        '2026-01-01T00:00:00.000Z ok proof          read back  1.2 s\n' +
        '2026-01-01T00:00:02.000Z failed proof            2.0 s\n' +
        '::endgroup::\n',
    );
  });

  it.for(['failed', 'inconclusive'] as const)('prints the outcome %s in place of ok', (outcome) => {
    const { progress, text } = createFixture({});

    progress.on({ ...done, outcome });

    expect(text()).toBe(`2026-01-01T00:00:00.000Z ${outcome} proof          read back  1.2 s\n`);
  });

  it('reports a step as interrupted, not failed, after Ctrl-C', async () => {
    const interrupt = new AbortController();
    const { clock, progress, text } = createFixture({}, { signal: interrupt.signal });

    progress.on(started);
    interrupt.abort();
    await clock.advance(6_000);
    progress.close();

    expect(text()).toBe(
      '2026-01-01T00:00:05.000Z .. undoing proof  5 s so far\n' +
        '2026-01-01T00:00:06.000Z interrupted proof            6.0 s\n',
    );
  });

  it('prints only warnings in quiet mode', async () => {
    const { clock, progress, text } = createFixture({}, { quiet: true });

    progress.on(started);
    await clock.advance(6_000);
    progress.on(warning);
    progress.on(done);
    progress.close();

    expect(text()).toBe('  warning  taken as "off"\n');
  });
});

describe('progress output on a terminal', () => {
  const erase = '\r\u001b[K';

  it('redraws the current step and replaces it with a check mark', async () => {
    const { clock, progress, text } = createFixture({ live: true });

    progress.on(started);
    await clock.advance(100);
    progress.on(done);

    expect(text()).toBe(
      `${erase} ⠋ proof          0.0 s${erase} ⠙ proof          0.1 s` +
        `${erase} ✓ proof          read back  1.2 s\n`,
    );
  });

  it("keeps the step's line intact around a warning, on an ASCII terminal", () => {
    const { progress, text } = createFixture({ live: true, unicode: false });

    progress.on(started);
    progress.on(warning);
    progress.on(done);

    expect(text()).toBe(
      `${erase} | proof          0.0 s${erase}  warning  taken as "off"\n` +
        `${erase} / proof          0.0 s${erase} ok proof          read back  1.2 s\n`,
    );
  });

  it('truncates lines to the terminal width', () => {
    const { progress, text } = createFixture({ live: true, width: 40 });

    progress.on({ ...done, text: 'x'.repeat(100) });

    expect(text().trimEnd().length).toBeLessThan(40);
    expect(text()).toContain('x…  1.2 s');
  });

  it('shows a spinner during work and erases it afterward', async () => {
    const { clock, progress, text } = createFixture({ live: true });

    const result = await progress.during('adding', Promise.resolve(7));
    await clock.advance(1_000);

    expect(result).toBe(7);
    expect(text()).toBe(`${erase} ⠋ adding         0.0 s${erase}`);
  });
});
