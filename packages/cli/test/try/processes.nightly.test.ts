import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { findTool, identifyProcess, isAlive, isRunning } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { runCommandUnderTest } from '@corral/test-environment';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, launcher, runInProcess, subprocessEnv } from '../run-cli.js';

const waitOptions = { timeout: 60_000 };
const hasLimitTool = findTool('prlimit', undefined) !== undefined;
if (!hasLimitTool) reportNotTested('helpers with an empty environment: prlimit is missing');

/** Returns a shell command that starts an orphan in its own session, and prints its PID once it has detached. */
function detach(launch = 'sleep 600', prefix = ''): string {
  return `echo $(${prefix} setsid bash -c 'echo $$; exec ${launch} >/dev/null 2>&1' &)`;
}

function parsePids(text: string): number[] {
  const pids = (text.match(/^\d+$/gm) ?? []).map(Number);
  const identities = pids.map(identifyProcess);
  onTestFinished(() => {
    for (const { pid } of identities.filter(isRunning)) process.kill(pid, 'SIGKILL');
  });
  return pids;
}

async function runScript(script: string, env: NodeJS.ProcessEnv = process.env): Promise<number[]> {
  const { output } = await runCommandUnderTest(['sh', '-c', script], {
    cwd: '.',
    env,
    timeoutMs: 60_000,
    signal: new AbortController().signal,
  });
  return parsePids(output.map(({ text }) => text).join('\n'));
}

describe('at the end of a run', () => {
  it('kills a detached helper', async () => {
    expect((await runScript(detach())).map(isAlive)).toEqual([false]);
  });

  it.runIf(hasLimitTool)('kills a detached helper that has an empty environment', async () => {
    expect((await runScript(detach('sleep 600', 'env -i'))).map(isAlive)).toEqual([false]);
  });

  it('spares a daemon that a build tool shares between builds', async () => {
    const script = `bash -c 'exec -a "bazel(shop)" sleep 600' >/dev/null 2>&1 &
      until grep -q '^bazel' /proc/$!/cmdline; do :; done; echo $!`;
    expect((await runScript(script)).map(isAlive)).toEqual([true]);
  });

  it.each([
    ["spares the user's browser", 'report.html', true],
    ['kills a headless browser', '--headless', false],
  ])('%s, with its child', async (_, argument, survives) => {
    const browser = join(createTempHome(onTestFinished), 'firefox');
    writeFileSync(
      browser,
      '#!/bin/sh\nsleep 600 >/dev/null &\necho $$; echo $!; exec >/dev/null; wait\n',
      { mode: 0o755 },
    );

    const pids = await runScript(`echo "$('${browser}' ${argument} 2>/dev/null &)"`);

    expect(pids.map(isAlive)).toEqual([survives, survives]);
  });

  it('spares the helper of a run in progress, even if it has inherited the environment of that run', async () => {
    const dir = createTempHome(onTestFinished);
    const file = join(dir, 'wrapper');
    writeFileSync(file, '');
    const controller = new AbortController();
    const script = `echo "$CORRAL_RUN_IDS $(${detach()})" >wrapper; sleep 600`;
    const wrapper = runCommandUnderTest(['sh', '-c', script], {
      cwd: dir,
      env: process.env,
      timeoutMs: 120_000,
      signal: controller.signal,
    });
    await expect.poll(() => readFileSync(file, 'utf8'), waitOptions).toContain('\n');
    const [ids, pid = ''] = readFileSync(file, 'utf8').split(' ');
    const helpers = parsePids(pid);

    await runScript('true', { ...process.env, CORRAL_RUN_IDS: ids });
    const aliveDuringWrapper = helpers.map(isAlive);
    controller.abort();
    await wrapper;

    expect([aliveDuringWrapper, helpers.map(isAlive)]).toEqual([[true], [false]]);
  });

  it('reports a script whose interpreter is missing as a missing program', async () => {
    const script = join(createTempHome(onTestFinished), 'test.sh');
    writeFileSync(script, '#!/bin/sh\r\n', { mode: 0o755 });
    const { signal } = new AbortController();
    await expect(
      runCommandUnderTest([script], { cwd: '.', env: {}, timeoutMs: 60_000, signal }),
    ).rejects.toMatchObject({ code: 'E_PROGRAM_MISSING' });
  });

  it('ends the helpers of corral run, and names them', async () => {
    const args = ['run', '--central', '1', '--', 'sh', '-c', detach()];
    const { stdout, stderr } = await runInProcess(args, { home: createTempHome(onTestFinished) });
    const pids = parsePids(stdout);
    expect(pids.map(isAlive)).toEqual([false]);
    expect(stderr).toMatch(new RegExp(`left running: (sleep|bash) \\(PID ${pids.join()}\\)\n`));
  });
});

it("keeps the daemon of an npm script's setup step until the search ends", async () => {
  const home = createTempHome(onTestFinished);
  const scripts = { pretest: `${detach()} >pid`, test: 'node --test a.test.cjs' };
  writeFileSync(join(home, 'package.json'), JSON.stringify({ scripts }));
  writeFileSync(
    join(home, 'a.test.cjs'),
    `require('node:test')('puts', async () => {
      require('node:fs').readlinkSync('/proc/' + Number(require('node:fs').readFileSync('pid')) + '/cwd');
      await fetch(process.env.CORRAL_URL + '/v3/kv/put', { method: 'POST', body: '{"key":"YQ=="}' }).catch(() => {});
    });`,
  );
  const options = ['--central', '1', '--test', 'a.test.cjs > puts', '--only', 'Put a#1=refused'];

  const { stderr } = await runInProcess(['try', ...options, '--', 'npm', 'test'], { home });

  expect(stderr).toContain('passed 3 baseline runs');
  expect(parsePids(readFileSync(join(home, 'pid'), 'utf8')).map(isAlive)).toEqual([false]);
});

describe('after SIGKILL', () => {
  async function startCorral(subcommand: string) {
    const home = createTempHome(onTestFinished);
    const [tempDir, file] = [join(home, 'temp'), join(home, 'pids')];
    mkdirSync(tempDir);
    writeFileSync(file, '');
    const script = `{ ${detach()}; echo $$; } >pids; exec sleep 600`;
    const corral = spawn(launcher, [subcommand, '--central', '1', '--', 'sh', '-c', script], {
      cwd: home,
      env: { ...subprocessEnv(home), TMPDIR: tempDir },
      stdio: 'ignore',
    });
    onTestFinished(() => void corral.kill('SIGKILL'));
    await expect.poll(() => readFileSync(file, 'utf8'), waitOptions).toMatch(/\n.*\n/);
    const kill = async (): Promise<void> => {
      corral.kill('SIGKILL');
      await once(corral, 'exit');
    };
    const collectGarbage = () => runInProcess(['gc'], { home, environment: { TMPDIR: tempDir } });
    return {
      home,
      tempDir,
      corral,
      kill,
      collectGarbage,
      pids: parsePids(readFileSync(file, 'utf8')),
    };
  }

  it.each(['run', 'try'])(
    'of corral %s, the command, its helper and the cluster end',
    async (name) => {
      const { home, kill, pids } = await startCorral(name);
      await kill();
      await expect.poll(() => Cluster.list(home), waitOptions).toEqual([]);
      expect(pids.map(isAlive)).toEqual([false, false]);
    },
  );

  it('of corral try and its cluster daemon, gc removes the processes and the files', async () => {
    const { home, tempDir, corral, kill, collectGarbage, pids } = await startCorral('try');
    await collectGarbage();
    expect([Cluster.list(home).length, ...pids.map(isAlive)]).toEqual([1, true, true]);
    // The daemon's last two arguments are the cluster's directory and the mode.
    const script = 'grep -lsaP "$0\\x00up\\x00$" /proc/[0-9]*/cmdline | cut -d/ -f3';
    const args = ['-c', script, Cluster.list(home).join()];
    const [daemon] = parsePids(spawnSync('sh', args, { encoding: 'utf8' }).stdout);
    corral.kill('SIGSTOP');
    process.kill(daemon!, 'SIGKILL');
    await kill();
    await expect.poll(() => isRunning(identifyProcess(daemon!)), waitOptions).toBe(false);

    await collectGarbage();

    expect([...Cluster.list(home), ...readdirSync(tempDir), ...pids.filter(isAlive)]).toEqual([]);
  });
});
