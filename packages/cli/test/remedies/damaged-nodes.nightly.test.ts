// Adds to damaged-nodes.slow.test.ts: recovery with a real etcd and in containers, and starts of a cluster
// after a manual promotion or a change of a member's unit.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasDocker } from '@corral/cluster/testing';
import { findTool, issueCertificates } from '@corral/kit';
import { allowsUserNamespaces, reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, vi } from 'vitest';
import { boot, describeRecovery, dropIn, wipe, writeDropIn } from './damaged-nodes.js';

vi.setConfig({ testTimeout: 300_000 });

const hasEtcd = findTool('etcd', process.env, []) !== undefined;
if (!hasEtcd) reportNotTested('damaged members of a real etcd: etcd is not on PATH');
const canExec = allowsUserNamespaces('damaged process nodes');

const toEnvironment = (settings: readonly string[]): string =>
  settings.map((setting) => `Environment=ETCD_${setting}`).join('\\n');

describeRecovery('--runtime process --store etcd', canExec && hasEtcd);
describeRecovery('--runtime docker', await hasDocker());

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

    expect(await run('corral reset', 1)).toMatch(/n3 is damaged \(.*lost the log/);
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
