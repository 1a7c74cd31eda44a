// Damages the nodes of a cluster, checks that commands get past them, and runs the printed remedies.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { allowsUserNamespaces } from '@corral/kit/testing';
import { describe, expect, it, vi } from 'vitest';
import { boot, corruptLog, describeRecovery } from './damaged-nodes.js';

vi.setConfig({ testTimeout: 300_000 });

const canExec = allowsUserNamespaces('damaged process nodes');

describeRecovery('--runtime process', canExec);

describe.runIf(canExec)('a cluster of process nodes', () => {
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
});
