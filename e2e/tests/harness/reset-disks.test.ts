// Tests that `reset` takes an application on disks back to its first start.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { useNodeImage } from '@corral/cluster/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DefaultCluster } from '../../support/default-cluster.js';
import { canBoot } from '../../support/each-runtime.js';

const eventually = { timeout: 60_000, interval: 200 };

/** Ignores SIGTERM, and keeps recreating a file that is named after its start. */
const writer = `trap '' TERM; read id </proc/sys/kernel/random/uuid
while :; do echo >/data/$1.$id; sleep 0.05; done
`;
const mounts = '-v /usr:/usr -v /opt/app:/opt/app -v /data:/data';
const cloudConfig = `#cloud-config
write_files:
  - path: /data/settings
    content: original
  - path: /srv/my dïsk/conf
    owner: core
    content: original
  - path: /etc/docker/daemon.json
    content: '{"data-root": "/srv/my dïsk/docker"}'
coreos:
  etcd2:
    listen-client-urls: http://0.0.0.0:2379
    advertise-client-urls: http://$private_ipv4:2379
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
    - name: reader.service
      command: start
      content: |
        [Service]
        Type=oneshot
        ExecStart=-/bin/cp -p /mnt/conf /run/conf-at-start
    - name: setup.service
      command: start
      content: |
        [Service]
        Type=oneshot
        ExecStart=/bin/mktemp /data/setup.XXXXXX
        ExecStart=/bin/sh -c 'cd /; tar -c bin lib* | docker import - links'
    - name: plain.service
      command: start
      content: |
        [Service]
        Restart=always
        ExecStart=/bin/sh /opt/app/writer plain
    - name: container.service
      command: start
      content: |
        [Service]
        ExecStart=/usr/bin/docker run --name app ${mounts} links /bin/sh /opt/app/writer container
`;

describe.runIf(canBoot('docker'))('`reset` with disks', { timeout: 240_000 }, () => {
  useNodeImage();

  let cluster: DefaultCluster;
  let dir: string;
  const exec = (script: string): Promise<string> =>
    cluster.corral('exec', 'n1', '--', 'sh', '-ec', script);

  /** Waits until each program has exactly one file. */
  async function listStarts(): Promise<readonly string[]> {
    await expect
      .poll(() => exec('ls /data | cut -d. -f1 | xargs'), eventually)
      .toBe('container packaged plain scheduled settings setup\n');
    return (await exec('ls /data/*.*')).trim().split('\n');
  }

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'corral-reset-'));
    writeFileSync(join(dir, 'writer'), writer);
    writeFileSync(join(dir, 'node.yaml'), cloudConfig);
    cluster = await DefaultCluster.up(
      'docker',
      '--central=1',
      '--workers=0',
      `--cloud-config=central=${dir}/node.yaml`,
      `--mount=${dir}:/opt/app:rw`,
      '--disk=/data:32M',
      '--disk=/srv/my dïsk:64M',
      '--disk=/var/lib/etcd2',
    );
    await exec(`printf '[Service]\\nExecStart=/bin/sh /opt/app/writer packaged\\nTimeoutStopSec=2\\n[Install]\\nWantedBy=multi-user.target' \
      >/usr/lib/systemd/system/packaged.service; systemctl enable --now packaged`);
    for (const [command, name] of [
      ['start', 'scheduled'],
      ['load', 'loaded'],
    ] as const) {
      const file = join(dir, `${name}.service`);
      writeFileSync(
        file,
        `[Service]\nTimeoutStopSec=2\nExecStart=/bin/sh /opt/app/writer ${name}\n`,
      );
      await cluster.corral('fleetctl', command, file);
    }
  }, 600_000);
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]();
    rmSync(dir, { recursive: true });
  }, 180_000);

  it.for([
    'exec n1 -- systemctl stop scheduled packaged',
    'fault kill n1 --unit packaged',
    'exec n1 -- systemd-run sh /opt/app/writer transient',
    'fault disk n1 --full',
    'fault pause n1 --no-wait',
  ])('starts each program once on an empty disk after `%s`', async (command) => {
    const before = await listStarts();
    await exec('echo edited >/data/settings; mkdir /data/junk; chown core /data');
    await cluster.corral('etcdctl', 'put', 'key', 'value');
    await cluster.corral(...command.split(' '));

    await cluster.corral('reset');

    expect((await listStarts()).filter((file) => before.includes(file))).toEqual([]);
    expect(await exec('stat -c %U /data; cat /data/settings')).toBe('root\noriginal');
    expect(await cluster.corral('etcdctl', 'get', '--prefix', 'key')).toBe('');
  });

  it('shows a unit that only systemd knows in the status', async () => {
    const [node] = (await cluster.status()).nodes;

    expect(node?.userUnits?.map(({ name }) => name)).toContain('packaged.service');
  });

  it("spares mounts and etcd's disk, and leaves fleetd running", async () => {
    await exec('echo 1 | tee /var/lib/etcd2/mark /opt/app/mark');

    await cluster.corral('reset');

    expect(await exec('cat /var/lib/etcd2/mark /opt/app/mark')).toBe('1\n1\n');
    expect(await exec('ps -o state= $(systemctl show -P MainPID fleet)')).not.toContain('T');
  });

  it("spares Docker's data and keeps bind mounts working, whatever root's Docker context is", async () => {
    await listStarts();
    await exec(`cd '/srv/my dïsk'; mkdir -p app/inner logs /mnt/app; touch /mnt/conf /mnt/file
      echo old | tee app/junk logs/junk conf file junk
      mount --bind app /mnt/app; mount --bind logs /mnt/app/inner
      mount --bind conf /mnt/conf; mount --bind file /mnt/file
      docker tag links spared
      docker context create other --docker host=unix:///run/absent.sock; docker context use other`);

    const status: unknown = JSON.parse(await cluster.corral('reset', '-o', 'json'));

    await exec('docker context use default; docker create --pull never spared true');
    expect(status).toMatchObject({
      spared: [
        { node: 'n1', owner: 'docker', path: '/srv/my dïsk/docker' },
        { node: 'n1', owner: 'etcd', path: '/var/lib/etcd2' },
      ],
    });
    await exec('echo new | tee -a /mnt/app/new /mnt/app/inner/new /mnt/file');
    expect(
      await exec("cd '/srv/my dïsk'; find . -name junk; cat app/new logs/new file /mnt/conf"),
    ).toBe('new\nnew\nnew\noriginal');
  });

  it('restores a bind-mounted file from `write_files` before it starts a unit', async () => {
    await exec(`touch /mnt/conf; mountpoint -q /mnt/conf || mount --bind /srv/my*/conf /mnt/conf
      echo edited >/mnt/conf; chown nobody:core /mnt/conf; rm -f /run/conf-at-start`);

    await cluster.corral('reset');

    expect(await exec('stat -c %U:%G /run/conf-at-start; cat /run/conf-at-start')).toBe(
      'core:root\noriginal',
    );
    expect(await exec('echo new >/mnt/conf; cat /srv/my*/conf')).toBe('new\n');
  });

  it('spares the data roots of the daemons that keep running, and only those', async () => {
    await listStarts();
    await exec(`cd '/srv/my dïsk'; echo {} >/run/second.json
      detach() { setsid -f systemd-run --scope "$@" </dev/null >/dev/null 2>&1; }
      detach --unit second unshare --net dockerd --config-file /run/second.json --data-root "$PWD/second" \
        --exec-root /run/second --pidfile /run/second.pid -H unix:///run/second.sock \
        --containerd-namespace second --bridge none --iptables=false
      detach --unit third containerd --root "$PWD/third" --state /run/third --address /run/third.sock
      systemd-run containerd --root "$PWD/stopped" --state /run/stopped --address /run/stopped.sock`);
    await expect
      .poll(
        () => exec('docker -H unix:///run/second.sock info; ls /run/third.sock /run/stopped.sock'),
        eventually,
      )
      .toContain('/srv/my dïsk/second');
    await exec('cd /srv/my*; touch mark second/mark third/mark stopped/mark');

    await cluster.corral('reset');

    await exec('systemctl stop second.scope third.scope');
    expect(await exec('cd /srv/my*; find . -name mark | sort')).toBe(
      './second/mark\n./third/mark\n',
    );
  });

  it('refuses before it stops a unit if a disk holds the layers of a mounted overlay', async () => {
    await exec(`cd '/srv/my dïsk'; mkdir a b /mnt/merged
      mount -t overlay -o "lowerdir=$PWD/a:$PWD/b" overlay /mnt/merged`);
    const invocation = await exec('systemctl show -P InvocationID plain');

    await expect(cluster.corral('reset')).rejects.toThrow('/mnt/merged needs /srv/my dïsk/a');

    expect(await exec('umount /mnt/merged; systemctl show -P InvocationID plain')).toBe(invocation);
  });

  it("empties a disk that holds Docker's volumes, and leaves them usable", async () => {
    await listStarts();
    await exec(`docker kill app; systemctl stop docker; cd /srv/my*/docker
      mv volumes /data; ln -s /data/volumes volumes
      docker volume create --label kept=yes db; touch volumes/db/_data/old`);

    await cluster.corral('reset');

    expect(
      await exec(`docker run --rm -v /usr:/usr -v db:/db links /bin/sh -c 'touch /db/new; ls /db'
        grep -l kept /data/volumes/metadata.db`),
    ).toBe('new\n/data/volumes/metadata.db\n');
  });

  it('keeps the data, and starts the units again, if it cannot clear the keys', async () => {
    await exec('echo 1 >/data/mark');
    // On a busy host, hashing the password can take longer than the default timeout.
    await cluster.corral('etcdctl', '--command-timeout=1m', 'user', 'add', 'root:secret');
    await cluster.corral('etcdctl', '--command-timeout=1m', 'auth', 'enable');

    await expect(cluster.corral('reset')).rejects.toThrow('--user');

    expect(await exec('cat /data/mark; systemctl is-active plain')).toBe('1\nactive\n');
  });
});
