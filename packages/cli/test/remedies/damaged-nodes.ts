// Boots clusters and damages their nodes, for the slow and the nightly tests of damaged nodes.
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { shellQuote } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome } from '../run-cli.js';
import { runCommandLine } from './run-remedy.js';

export const dropIn = '/etc/systemd/system/etcd2.service.d/zz-test.conf';
export const corruptLog = [
  'wal=$(grep -l first-value /var/lib/etcd2/member/wal/*.wal)',
  'offset=$(grep -abo first-value $wal | head -1 | cut -d: -f1)',
  'printf XXXX | dd of=$wal bs=1 conv=notrunc seek=$offset',
].join(' && ');
export const wipe = 'systemctl stop etcd2 && rm -r /var/lib/etcd2/member';
export const writeDropIn = (lines: string): string => `printf '[Service]\\n${lines}\\n' >${dropIn}`;

export async function boot(options: string) {
  const home = createTempHome(onTestFinished);
  const name = `damage-${process.pid}`;
  const run = async (line: string, expectedCode = 0): Promise<string> => {
    const environment = { CORRAL_NAME: name };
    const { code, stdout, stderr } = await runCommandLine(line, { home, environment });
    expect(code, `${line}\n${stdout}${stderr}`).toBe(expectedCode);
    return `${stdout}${stderr}`;
  };
  onTestFinished(async () => {
    await run(`corral down ${name} --if-exists`);
  });
  await run(`corral up ${options}`);
  for (const value of ['first-value', 'second-value', 'last-value'])
    await run(`corral etcdctl put key ${value}`);
  await run('corral wait converged');
  return {
    home,
    cluster: Cluster.attach(home, name),
    run,
    exec: (node: string, script: string) =>
      run(`corral exec ${node} -- sh -c ${shellQuote(script)}`),
    /** Runs the first remedy in `output` after the text `after`. */
    runRemedy: (output: string, after = '') => {
      const remedy = /fix(?: it)?:? +(corral .*)/.exec(output.slice(output.indexOf(after)))?.[1];
      expect(remedy, output).toBeDefined();
      return run(remedy ?? '');
    },
  };
}

/** `options` are the options of `corral up` that select the runtime and the store. */
export function describeRecovery(options: string, canBoot: boolean): void {
  describe.runIf(canBoot)(`a cluster with ${options}`, () => {
    if (options.includes('--runtime docker')) useNodeImage();

    it('survives a damaged minority, and recovers from a damaged majority', async () => {
      const { home, cluster, run, exec, runRemedy } = await boot(`${options} --workers 1`);
      await exec('n2', corruptLog);
      await exec('w1', writeDropIn('ExecStart=\\nExecStart=/bin/false'));
      await run('corral stop');

      const started = await run('corral start -q', 1);

      expect(started).toMatch(/n2 is damaged \(.*(is damaged at offset|crc mismatch)/);
      expect(started).toContain('w1 cannot start its store');
      expect(await run('corral status')).toMatch(/^n2 +- +damaged /m);
      expect(await run('corral start -q', 1)).toContain('n2 is damaged');
      await run(`corral export compose --data ${join(home, 'data')}`);
      await run('corral fault kill n2 -q');
      expect(await run('corral fault heal --all', 1)).toContain('corral node rm n2');
      expect(await cluster.faults()).toEqual([]);
      await exec('w1', `rm ${dropIn}`);
      await runRemedy(started, 'w1 cannot');
      await runRemedy(started, 'n2 is damaged');
      await run('corral wait ready');

      // A wiped member of a real etcd joins again if another member happens to start before it.
      await exec('n2', options.includes('--store etcd') ? corruptLog : wipe);
      await exec('n3', corruptLog);
      await run('corral stop');
      const failed = await run('corral start', 7);

      for (const node of ['n2', 'n3']) expect(failed).toContain(`${node} is damaged`);
      expect(await run('corral node rm n3', 7)).toContain('ETCD_FORCE_NEW_CLUSTER');
      await runRemedy(failed);
      await cluster.waitFor.healthy({ within: '60s' });
      expect(await run('corral node rm n1', 1)).toContain('n1 is the last member');
      await runRemedy(await run('corral node start n2', 1));
      expect(await cluster.endpoints()).toHaveLength(2);
      expect(await run('corral etcdctl get key')).toContain('last-value');
    });
  });
}
