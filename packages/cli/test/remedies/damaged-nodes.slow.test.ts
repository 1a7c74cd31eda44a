// Damages the nodes of a cluster, checks that commands get past them, and runs the printed remedies.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { findTool, issueCertificates, shellQuote } from '@corral/kit';
import { allowsUserNamespaces } from '@corral/kit/internal/testing';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createTempHome, hasDocker } from '../run-cli.js';
import { runCommandLine } from './run-remedy.js';

vi.setConfig({ testTimeout: 300_000 });

const hasEtcd = findTool('etcd', process.env, []) !== undefined;
if (!hasEtcd) reportNotTested('damaged members of a real etcd: etcd is not on PATH');
const canExec = allowsUserNamespaces('damaged process nodes');
const setups = [
  ...(canExec ? ['--runtime process'] : []),
  ...(canExec && hasEtcd ? ['--runtime process --store etcd'] : []),
  ...((await hasDocker()) ? ['--runtime docker'] : []),
];

const dropIn = '/etc/systemd/system/etcd2.service.d/zz-test.conf';
const corruptLog = [
  'wal=$(grep -l first-value /var/lib/etcd2/member/wal/*.wal)',
  'offset=$(grep -abo first-value $wal | head -1 | cut -d: -f1)',
  'printf XXXX | dd of=$wal bs=1 conv=notrunc seek=$offset',
].join(' && ');
const wipe = 'systemctl stop etcd2 && rm -r /var/lib/etcd2/member';
const writeDropIn = (lines: string): string => `printf '[Service]\\n${lines}\\n' >${dropIn}`;
const toEnvironment = (settings: readonly string[]): string =>
  settings.map((setting) => `Environment=ETCD_${setting}`).join('\\n');

async function boot(options: string) {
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

describe.each(setups)('a cluster with %s', (options) => {
  it('survives a damaged minority, and recovers from a damaged majority', async () => {
    const { home, cluster, run, exec, runRemedy } = await boot(`${options} --workers 1`);
    await exec('n2', corruptLog);
    await exec('w1', writeDropIn('ExecStart=\\nExecStart=/bin/false'));
    await run('corral stop');

    const started = await run('corral start -q');

    expect(started).toMatch(/n2 is damaged \(.*(is damaged at offset|crc mismatch)/);
    expect(started).toContain('w1 cannot start its store');
    expect(await run('corral status')).toMatch(/^n2 +- +damaged /m);
    expect(await run('corral start -q')).toContain('n2 is damaged');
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

describe.runIf(canExec)('a cluster of process nodes', () => {
  it('is reset without its damaged member, and forgets a half-finished promotion', async () => {
    const { cluster, run, exec } = await boot('--runtime process --central 3 --workers 1');
    const { address } = await cluster.resolve('w1');
    // etcd rejects a new member until the others have been connected for 5 s.
    const addMember = `corral etcdctl member add w1 --learner --peer-urls=http://${address}:2380`;
    await expect.poll(() => run(addMember), { interval: 1_000 }).toContain('added');
    await run('corral stop && corral start');
    await exec('n3', wipe);
    await run('corral fault kill n3 -q');

    expect(await run('corral reset')).toMatch(/3 nodes up[^]*n3 is damaged \(.*lost the log/);
    expect(await cluster.contents()).toMatchObject({ v3Keys: 0 });

    await run('corral node rm w1');
    expect((await cluster.status()).otherMembers).toBeUndefined();
  });

  it('finishes a promotion during the start, and then starts without its founder', async () => {
    const { cluster, run, exec } = await boot('--runtime process --central 1 --workers 1');
    const [founder, worker] = cluster.plan.nodes.map(({ address }) => `http://${address}`);
    await run(`corral etcdctl member add w1 --peer-urls=${worker}:2380`);
    await expect.poll(async () => (await cluster.status()).otherMembers).toHaveLength(1);
    const settings = toEnvironment([
      'PROXY=off',
      'DISCOVERY=',
      'NAME=w1',
      'INITIAL_CLUSTER_STATE=existing',
      `INITIAL_CLUSTER=n1=${founder}:2380,w1=${worker}:2380`,
      `LISTEN_PEER_URLS=${worker}:2380`,
      `INITIAL_ADVERTISE_PEER_URLS=${worker}:2380`,
      `ADVERTISE_CLIENT_URLS=${worker}:2379`,
    ]);
    await exec(
      'w1',
      `systemctl stop etcd2 && rm -r /var/lib/etcd2/proxy && ${writeDropIn(settings)}`,
    );

    await run('corral stop && corral start && corral node rm n1 && corral stop');

    expect(await run('corral start')).toContain('through w1, read it back on w1');
    expect(await run('corral etcdctl get key')).toContain('last-value');
  });

  it('rolls back a member that cannot start, and reports why', async () => {
    const { home, cluster, run } = await boot('--runtime process --central 1 --workers 0');
    const file = join(home, 'broken.yaml');
    const unit =
      '{name: etcd2.service, drop-ins: [{name: 50-fail.conf, content: "[Service]\\nExecStartPre=/bin/false"}]}';
    writeFileSync(file, `${cluster.plan.nodes[0]?.cloudConfig.text}  units: [${unit}]\n`);

    const output = await run(`corral node add --role central --cloud-config ${file}`, 1);

    expect(output).toContain('etcd2 on n2 failed to start');
    expect(await cluster.status()).toMatchObject({ state: 'healthy', nodes: [{ name: 'n1' }] });
  });

  it('keeps the files of its only member, and can be restored from a backup', async () => {
    const { home, run, exec } = await boot('--runtime process --central 1 --workers 0');
    const backup = join(home, 'backup');
    await run(`corral export compose --data ${backup}`);
    await exec('n1', corruptLog);
    await run('corral stop');

    const remedy = /corral up OTHER-NAME.*BACKUP/.exec(await run('corral start', 7))?.[0] ?? '';

    await exec('n1', 'test -d /var/lib/etcd2/member/wal');
    await run('corral down');
    const restore = remedy.replace(' OTHER-NAME', '').replace('BACKUP', backup);
    await run(`${restore} --runtime process --central 1 --workers 0`);
    expect(await run('corral etcdctl get key')).toContain('last-value');
  });

  it('starts its only member again as soon as the cause of its failure is gone', async () => {
    const { run, exec } = await boot('--runtime process --central 1 --workers 0');
    await exec('n1', writeDropIn('ExecStartPre=/bin/false\\nRestartSec=1h'));
    await run('corral stop');
    await run('corral start', 7);
    expect(await run('corral start', 7)).toContain('n1 cannot start its store');

    await exec('n1', `rm ${dropIn}`);

    await run('corral start');
    expect(await run('corral etcdctl get key')).toContain('last-value');
  });

  it('reports the lost end of its only log, and can be salvaged', async () => {
    const { home, run, exec } = await boot(
      '--central 1 --workers 0 --runtime process --set snapshot-count=1',
    );
    await exec('n1', 'systemctl stop etcd2 && rm $(ls /var/lib/etcd2/member/wal/*.wal | tail -1)');
    await run('corral stop');

    expect(await run('corral start', 7)).toMatch(/n1 is damaged \(.*segment 1 is missing/);

    const salvaged = join(home, 'salvaged');
    await exec('n1', 'etcd2 backup --salvage --data-dir /var/lib/etcd2 --backup-dir /var/lib/new');
    await run(`corral cp n1:/var/lib/new ${salvaged} && corral down`);
    await run(`corral up --from ${salvaged} --runtime process --central 1 --workers 0`);
    expect(await run('corral etcdctl get key')).toContain('-value');
  });

  it('starts although its member demands a client certificate', async () => {
    const { home, cluster, run, exec } = await boot('--runtime process --central 1 --workers 0');
    const { address } = await cluster.resolve('n1');
    const certificates = issueCertificates({
      authorityName: 'ca',
      hosts: [address],
      now: Date.now(),
    });
    for (const [file, text] of Object.entries({
      ...certificates.server,
      ca: certificates.authority,
    })) {
      writeFileSync(join(home, file), text);
      await run(`corral cp ${join(home, file)} n1:/etc/${file}.pem`);
    }
    const settings = [
      'CERT_FILE=/etc/cert.pem',
      'KEY_FILE=/etc/key.pem',
      'TRUSTED_CA_FILE=/etc/ca.pem',
      'CLIENT_CERT_AUTH=true',
      `LISTEN_CLIENT_URLS=https://${address}:2379`,
      `ADVERTISE_CLIENT_URLS=https://${address}:2379`,
    ];
    await exec('n1', writeDropIn(toEnvironment(settings)));
    await run('corral stop');

    const started = await run('corral start');

    expect(started).toContain('no test key was written');
    expect(started).toMatch(/n1 was not verified: .*client certificate/);
    await run('corral node restart n1');
    expect(await run('corral reset', 1)).toContain('no member can be queried');
    expect(await run('corral node add --role central', 1)).toContain('no member can be queried');
    await run('corral stop');
  });
});
