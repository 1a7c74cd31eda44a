// Types command lines into real shells on a pseudo-terminal, and checks what Tab makes of them.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { hasPtySupport } from '../pty.js';
import { createTempHome, launcher, subprocessEnv } from '../run-cli.js';
import { writeStoppedCluster } from '../stopped-cluster.js';

const shells = [
  {
    shell: 'bash',
    args: '--rcfile .bashrc',
    rcFile: '.bashrc',
    setup: 'eval "$(corral completion bash)"',
  },
  {
    shell: 'zsh',
    args: '--no-global-rcs',
    rcFile: '.zshrc',
    setup: 'eval "$(corral completion zsh)"',
  },
  { shell: 'fish', args: '', rcFile: 'fish/config.fish', setup: 'corral completion fish | source' },
];

const ctrlB = '\u0002';
const ctrlU = '\u0015';
const cases = [
  ['stat\t', 'status'],
  ['down \t', 'down staging'],
  ['status --name=st\t', 'status --name=staging'],
  ['run --fault "kill leader" --rep\t', 'run --fault kill leader --repeat'],
  ['fault kill n\t', 'fault kill n1'],
  ['fault slow n1:le\t', 'fault slow n1:leader'],
  [`shell le -q${ctrlB.repeat(3)}\t`, 'shell leader -q'],
  ['cloud-config check ap\t', 'cloud-config check app.yaml'],
  ['up --cloud-config worker=ap\t', 'up --cloud-config worker=app.yaml'],
  [`logs --grep "$(touch evaluated)" n\t${ctrlU}corral done`, 'done'],
];

/** Prints a submitted command instead of running it. */
const shim = `#!/bin/sh
case $1 in completion | __complete) exec ${shellQuote(launcher)} "$@" ;; esac
echo "<<$*>>"
`;

for (const { shell, args, rcFile, setup } of shells) {
  const isAvailable = hasPtySupport && spawnSync(shell, ['--version']).error === undefined;
  if (!isAvailable)
    reportNotTested(
      `completion in ${shell} is not tested here: it needs ${shell} and util-linux's script`,
    );

  it.runIf(isAvailable)(
    `completes commands, options, names and files in ${shell}`,
    async () => {
      const home = createTempHome(onTestFinished);
      writeStoppedCluster(home, 'staging');
      // Without this directory, fish parses all manual pages in the background.
      mkdirSync(join(home, 'fish/generated_completions'), { recursive: true });
      writeFileSync(join(home, rcFile), `${setup}\n`);
      writeFileSync(join(home, 'corral'), shim, { mode: 0o755 });
      writeFileSync(join(home, 'app.yaml'), '');
      const dirVariables = [
        'HOME',
        'ZDOTDIR',
        'XDG_CONFIG_HOME',
        'XDG_DATA_HOME',
        'XDG_CACHE_HOME',
      ];
      const env = {
        ...subprocessEnv(home),
        ...Object.fromEntries(dirVariables.map((name) => [name, home])),
        PATH: `${home}:${process.env['PATH'] ?? ''}`,
        SHELL: '/bin/sh',
        TERM: 'xterm',
        // zsh chooses its key bindings by these.
        EDITOR: '',
        VISUAL: '',
      };
      const child = spawn('script', ['-qfc', `exec ${shell} ${args}`, '/dev/null'], {
        env,
        cwd: home,
      });
      onTestFinished(() => void child.kill('SIGKILL'));
      let output = '';
      child.stdout.on('data', (data: Buffer) => (output += data.toString()));
      // Each shell enables bracketed paste when its line editor is ready.
      const waitForPrompt = () =>
        expect.poll(() => output.split('>>').at(-1), { timeout: 30_000 }).toContain('[?2004h');

      await waitForPrompt();
      for (const [keys = '', command] of cases) {
        output = '';
        child.stdin.write(`corral ${keys}\r`);
        await expect.poll(() => output, { timeout: 30_000 }).toContain('>>');
        expect(/<<(.*)>>/.exec(output)?.[1]).toBe(command);
        await waitForPrompt();
      }
      child.stdin.write('exit\r');
      await once(child, 'close');

      expect(existsSync(join(home, 'evaluated'))).toBe(false);
    },
    120_000,
  );
}
