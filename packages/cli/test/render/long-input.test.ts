// Tests that errors and warnings quote only a bounded part of the user's input.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const word = 'x'.repeat(100_000);
const words = 'x '.repeat(50_000);
const up = ['up', '--dry-run'];
const upWithFile = [...up, '--cloud-config', 'central=file'];
const withUnit = (line: string): string =>
  `#cloud-config\ncoreos:\n  units:\n    - name: a.service\n      command: start\n      content: |\n        [Service]\n        ${line}\n`;

async function run(args: readonly string[], files: Record<string, string>): Promise<string> {
  const home = createTempHome(onTestFinished);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(home, name), text);
  const { stdout, stderr } = await runInProcess(
    args.map((arg) => arg.replace(/=file$/, `=${join(home, 'file')}`)),
    { home },
  );
  return stderr + stdout;
}

it.each<[string, readonly string[], Record<string, string>]>([
  ['a key', upWithFile, { file: `#cloud-config\n? ${word}\n: 1\n` }],
  [
    'a value',
    upWithFile,
    { file: `#cloud-config\ncoreos:\n  update:\n    reboot-strategy: ${words}\n` },
  ],
  ['a line of a unit', ['cloud-config', 'check', 'file'], { file: withUnit(words) }],
  ['a finding', ['cloud-config', 'check', 'file'], { file: `#cloud-config\n? ${word}\n: 1\n` }],
  ['corral.yaml', up, { 'corral.yaml': `preset: ${words}\n` }],
  [
    'a schedule',
    ['check', 'run', '--client=true', '--schedule=file'],
    {
      file: JSON.stringify({
        version: 1,
        rounds: [{ restMs: 0, holdMs: 0, faults: [], [word]: 1 }],
      }),
    },
  ],
  ['the value of a flag', [...up, '--disk', word], {}],
  ['a value of many lines', [...up, '--runtime', 'xxx\n'.repeat(25_000)], {}],
  ['a flag', [...up, `--${word}`], {}],
])('shortens 100 KB in %s', async (_, args, files) => {
  const output = await run(args, files);

  expect(output).toMatch(/(x\s*){20}/);
  expect(output.length).toBeLessThan(25_000);
});

it('shows the part of a long line at which the error is', async () => {
  const file = `#cloud-config\nhostname: "${word}\\q${word}"\n`;

  const output = await run(upWithFile, { file });

  const [, source = '', indent = ''] = /^ +2 \| (.*)\n +\| ( *)\^/m.exec(output) ?? [];
  expect(source.slice(indent.length - 1, indent.length + 3)).toContain('\\q');
  expect(output.length).toBeLessThan(2_000);
});
