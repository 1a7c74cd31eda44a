// Tests the CLI command that is shown for each dashboard action, including that the real CLI
// accepts it.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { linksBetween } from '@corral/check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { formatCommand } from '../../src/page/actions/command.js';
import type { UserAction } from '../../src/page/actions/user-action.js';

const link = { from: 'n1', to: 'n3' };
const cases: readonly (readonly [UserAction, string])[] = [
  [{ kind: 'fault', spec: { kind: 'kill', node: 'n2' } }, 'fault kill n2'],
  [{ kind: 'fault', spec: { kind: 'disk', node: 'n2', full: true } }, 'fault disk n2 --full'],
  [
    { kind: 'fault', spec: { kind: 'clock', node: 'n1', offsetMs: -3_600_000 } },
    'fault clock n1 --offset -1h',
  ],
  [
    { kind: 'fault', spec: { kind: 'power-loss', node: 'n1', seed: 0 } },
    'fault power-loss n1 --seed 0',
  ],
  [
    { kind: 'fault', spec: { kind: 'corrupt', node: 'n1', files: '/a/b', seed: 0 } },
    'fault corrupt n1 --files /a/b --seed 0',
  ],
  [
    { kind: 'fault', spec: { kind: 'pause', node: 'n2' }, forMs: 1_500 },
    'fault pause n2 --for 1500ms',
  ],
  [
    { kind: 'isolate', node: 'n2', others: ['n1', 'n3'], forMs: 5_000 },
    'fault isolate n2 --for 5s',
  ],
  [{ kind: 'fault', spec: { kind: 'discovery' } }, 'fault kill discovery'],
  [
    { kind: 'fault', spec: { kind: 'cut', links: linksBetween(['n1'], ['n2', 'n3']) } },
    'fault partition n1 / n2,n3',
  ],
  [{ kind: 'fault', spec: { kind: 'cut', links: [link] } }, 'fault partition n1 / n3 --one-way'],
  [{ kind: 'fault', spec: { kind: 'refuse', links: [link] } }, 'fault refuse n1:n3'],
  [
    {
      kind: 'fault',
      spec: { kind: 'cut', links: linksBetween(['client'], ['n1']), published: true },
    },
    'fault partition client / n1 --published',
  ],
  [
    { kind: 'fault', spec: { kind: 'drop', links: [link], lossRatio: 0.3 } },
    'fault drop n1:n3 --loss 30%',
  ],
  [
    {
      kind: 'fault',
      spec: { kind: 'slow', links: [link], delayMs: 80, jitterMs: 20, bytesPerSecond: 125_000 },
    },
    'fault slow n1:n3 --delay 80ms --jitter 20ms --rate 1000kbit',
  ],
  [{ kind: 'fault', spec: { kind: 'no-leader' }, forMs: 5_000 }, 'fault no-leader --for 5s'],
  [{ kind: 'act', node: 'n2', action: 'reboot' }, 'node reboot n2'],
  [{ kind: 'heal', target: { id: 3 } }, 'fault heal 3'],
  [{ kind: 'heal', target: { node: 'n2' } }, 'fault heal n2'],
  [{ kind: 'heal', target: {} }, 'fault heal --all'],
];

describe('formatCommand', () => {
  it.each(cases)('formats the command for %j', (action, args) => {
    expect(formatCommand(action, 'default')).toBe(`corral ${args}`);
    expect(formatCommand(action, 'demo')).toBe(`corral ${args} -n demo`);
  });

  it('joins two commands to slow a link in both directions', () => {
    const spec = { kind: 'slow', links: linksBetween(['n1'], ['n2']), delayMs: 80, jitterMs: 0 };
    expect(formatCommand({ kind: 'fault', spec } as UserAction, 'default')).toBe(
      'corral fault slow n1:n2 --delay 80ms && corral fault slow n2:n1 --delay 80ms',
    );
  });

  it('produces commands that the CLI accepts', async () => {
    const home = mkdtempSync(join(tmpdir(), 'corral-commands-'));
    onTestFinished(() => rmSync(home, { recursive: true, force: true }));
    // The CLI depends on the dashboard, so it is imported dynamically and without its types.
    const name = '@corral/cli';
    const { runCommand } = (await import(name)) as { runCommand: RunCommand };
    for (const [action] of cases) {
      const [, ...args] = formatCommand(action, 'none').split(' ');
      let output = '';
      const appendOutput = (text: string) => (output += text);
      const code = await runCommand(args, {
        home,
        folder: home,
        environment: {},
        signal: new AbortController().signal,
        streams: { stdout: appendOutput, stderr: appendOutput },
        terminal: { colour: {}, width: 80 },
      });
      // Failing on the unknown cluster "none" proves that the CLI accepted the command and its
      // flags. It validates some values, such as links and `--for`, only after it has found the
      // cluster.
      expect({ code, message: output }).toEqual({
        code: 3,
        message: expect.stringContaining('"none"') as string,
      });
    }
  });
});

type RunCommand = (args: readonly string[], context: object) => Promise<number>;
