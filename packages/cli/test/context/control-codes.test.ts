// Names may come from untrusted files, and a terminal would act on any control codes in them.
import { ClusterError } from '@corral/kit';
import { expect, it } from 'vitest';
import type { Context } from '../../src/context/context.js';
import { createColors, printOut, printErr } from '../../src/context/context.js';
import { reportError } from '../../src/render/error.js';
import { nonInteractiveTerminal } from '../run-cli.js';

const name = 'nl\u001b[31m\r\u009b2J\u202e.service';
const escaped = 'nl\\u001b[31m\\u000d\\u009b2J\\u202e.service';

function createColorTerminal(): { readonly context: Context; readonly text: () => string } {
  let text = '';
  const append = (chunk: string): void => void (text += chunk);
  const terminal = { ...nonInteractiveTerminal, colour: { stdout: true, stderr: true } };
  const streams = { stdout: append, stderr: append };
  return {
    context: { streams, terminal, environment: {} } as unknown as Context,
    text: () => text,
  };
}

it.each([printOut, printErr])(
  'escapes control codes in names, but keeps newlines, tabs and colors',
  (print) => {
    const { context, text } = createColorTerminal();
    const { red, dim } = createColors(context, 'stdout');

    print(context, `n1\t${red(name)}\n${dim(`  ${name}`)}\n`);

    expect(text()).toBe(`n1\t\u001b[31m${escaped}\u001b[39m\n\u001b[2m  ${escaped}\u001b[22m\n`);
  },
);

it('escapes control codes in errors, and strips colors from log lines', async () => {
  const { context, text } = createColorTerminal();
  const details = {
    log: ['\u001b[1;32mready\u001b[0m \u001b]0;title\u0007'],
    findings: [{ line: 1, column: 1 }],
    file: name,
    text: `name: ${name}`,
  };

  await reportError(new ClusterError('E_FAILED', `${name} failed`, { details }), context, {});

  expect(text().replace(/\u001b\[\d+m/g, '')).toBe(
    `E_FAILED (1)  ${escaped} failed\n` +
      '  | ready \\u001b]0;title\\u0007\n' +
      `  ${escaped}\n  1 | name: ${escaped}\n    | ^\n` +
      '    more    corral help E_FAILED\n',
  );
});
