// Tests which commands may run with the host's files. No command is really started.
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { once } from 'node:events';
import type { ClusterError } from '@corral/kit';
import { splitQuotedWords } from '@corral/units';
import { afterAll, describe, expect, it } from 'vitest';
import type { Stdio } from '../../../src/nodes/access/access.js';
import { runWithHostFiles } from '../../../src/nodes/process/host-fallback/host-fallback.js';
import { captureStdio } from '../../support/stdio.js';

const base = mkdtempSync(join(tmpdir(), 'corral-fallback-'));
afterAll(() => rmSync(base, { recursive: true }));

const [home, workDir, binDir, stateDir] = [
  join(base, 'my home'),
  join(base, 'work'),
  join(base, 'programs'),
  join(base, 'state'),
];
const root = join(stateDir, 'n1', 'root');
for (const dir of [home, workDir, binDir, join(root, 'opt/bin'), join(root, 'usr/share')]) {
  mkdirSync(dir, { recursive: true });
}
const programs =
  'awk bash cat curl cut dd docker env etcd2 etcdctl fleetctl flock hostname ls node reboot rm sed sh su sudo systemctl tar timeout';
for (const file of [
  ...programs.split(' ').map((name) => join(binDir, name)),
  join(root, 'opt/bin/tool'),
]) {
  writeFileSync(file, '', { mode: 0o755 });
}
writeFileSync(join(root, 'usr/share/own'), '');
symlinkSync('/var/lib/no-such-dir', join(root, 'absolute'));
symlinkSync('/usr', join(root, 'system'));
const toRoot = '../'.repeat(root.split('/').length);

/** `line` is split at spaces outside of quotes. */
function run(
  line: string,
  stdio: Stdio = captureStdio(),
  start: (stdio: Stdio) => Promise<number> = () => Promise.resolve(0),
): Promise<number> {
  const environment = {
    HOME: home,
    PWD: workDir,
    PATH: binDir,
    DATA: '/var/lib',
    URL: 'http://n1:2379',
  };
  const args = splitQuotedWords(line).map((word) =>
    word
      .replaceAll('%HOME', home)
      .replaceAll('%WORK', workDir)
      .replaceAll('%ROOT', root)
      .replaceAll('%UP/', toRoot),
  );
  const user = { environment, directories: [stateDir] };
  return runWithHostFiles(
    { node: 'n1', root, user, reason: 'no namespaces', args, isShell: false },
    stdio,
    start,
  );
}

describe("a command that sees the host's files", () => {
  it.each([
    ['rm -rf /var/lib/etcd2', '/var/lib/etcd2'],
    ['sudo rm -rf /var/lib/etcd2/', '/var/lib/etcd2'],
    ['ls /var', '/var'],
    ['ls /', '/'],
    ['ls //tmp', '/tmp'],
    ['ls /usr/../tmp', '/tmp'],
    ['ls %UP/etc', '/etc'],
    ['ls absolute/member', '/var/lib/no-such-dir/member'],
    ['ls system/../etc', '/etc'],
    ['cat /usr/share/own', '/usr/share/own'],
    ['cat /proc/sys/kernel/random/boot_id', '/proc/sys/kernel/random/boot_id'],
    ['dd if=/dev/zero of=/etc/x', '/etc/x'],
    ['dd if=/dev/zero of=/dev/sda', '/dev/sda'],
    ['tar -C/opt -x', '/opt'],
    ['tar -xC/', '/'],
    ['curl -d @/tmp/body http://n1/', '/tmp/body'],
    ['curl file:///etc/hosts', '/etc/hosts'],
    [`node -e "fs.rmSync('/srv/data')"`, '/srv/data'],
    ['env A=/usr/lib:/opt/lib ls', '/opt/lib'],
    ['/opt/bin/tool', '/opt/bin/tool'],
    ['etcd2 --data-dir=/var/lib/etcd2', '/var/lib/etcd2'],
    ['fleetctl submit /tmp/a.service', '/tmp/a.service'],
    ['etcdctl backup --data-dir /var/lib/etcd2', '/var/lib/etcd2'],
    ['etcdctl --cacert=/etc/ca.pem get a', '/etc/ca.pem'],
    ['etcdctl snapshot save /tmp/a.db', '/tmp/a.db'],
    ['etcdctl exec-watch /tmp/key -- rm /etc/x', '/etc/x'],
    ['etcdctl lock --ttl 5 /tmp/key rm /etc/x', '/etc/x'],
    ['rm etcdctl /tmp/key', '/tmp/key'],
    [`sh -c 'rm -rf /var/lib/etcd2/*'`, '/var/lib/etcd2/*'],
    [`sh -c 'rm -rf /v?r/lib'`, '/var/lib'],
    [`bash -ec 'rm -rf /{etc,var}/x'`, '/'],
    [`sh -c 'echo a>/etc/x'`, '/etc/x'],
    [`sh -c 'rm /e"t"c/x'`, '/etc/x'],
    [`sh -c 'etcdctl get /tmp/key 2>>/etc/x'`, '/etc/x'],
    [`sh -c 'etcdctl get /tmp/key; rm /etc/x'`, '/etc/x'],
    [`sh -c 'etcdctl set /tmp/key "$(cat /etc/x)"'`, '/etc/x'],
    [`sh -c 'dir=/var/lib; rm -r $dir/etcd2'`, '/var/lib'],
    [`sh -c 'rm -r "$DATA/etcd2"'`, '/var/lib/etcd2'],
    [`sh -c 'cd /usr && rm ../tmp/x'`, '/tmp/x'],
    [`su -c 'rm /etc/x'`, '/etc/x'],
    ['sudo reboot', 'reboot'],
    [`sudo -u root sh -c 'systemctl stop etcd2'`, 'systemctl'],
    [`sh -c '/usr/bin/systemctl stop etcd2'`, '/usr/bin/systemctl'],
    ['docker rm -f web', 'docker'],
    ['timeout -s KILL 5 docker rm -f web', 'docker'],
    ['sudo -s docker rm -f web', 'docker'],
    ['flock var/lock docker rm -f web', 'docker'],
    [`sh -c 'command docker rm -f web'`, 'docker'],
    [`sh -c 'eval "docker rm -f web"'`, 'docker'],
    [`sh -c 'rm -r \${UNSET}/var/lib/etcd2'`, '/var/lib/etcd2'],
    [`sh -c "cat <<E\netcdctl isn't up\nE\nrm /etc/x\necho 'done'"`, '/etc/x'],
  ])('is rejected: %s', async (line, name) => {
    const start = (): Promise<number> => Promise.reject(new Error('the command was started'));

    await expect(run(line, captureStdio(), start)).rejects.toMatchObject({
      code: 'E_HOST_FILES',
      message: `the command would use the host's ${name}, not that of n1: no namespaces`,
    });
  });

  it.each([
    'hostname',
    'reboot',
    'rm -rf var/lib/etcd2 ../logs %ROOT/var/lib/etcd2',
    'ls %HOME/new/file %WORK --dir=%HOME',
    'ls /usr/share /variable /proc/1 /dev/null /dev/stdout /dev/shm/a',
    'curl http://n1:2379/tmp?a=/etc/x n1:2379/v2/keys/tmp',
    'cut -d/ -f1',
    `sed -e '/^#.*/d' -e 's/:/=/'`,
    `awk '{ print $1 / 2 }'`,
    'etcdctl ls /',
    'etcdctl set --ttl 5 /tmp/key /etc/value',
    'etcdctl --ca-file=ca.pem rm --dir /var/key',
    'etcdctl put snapshot /tmp/value',
    'etcdctl role grant a --path /tmp/*',
    'etcdctl exec-watch /tmp/key -- etcdctl get /etc/key',
    'timeout 5 env ETCDCTL_API=3 etcdctl watch /tmp/key',
    'fleetctl --etcd-key-prefix /var/fleet list-units',
    'systemctl link /opt/a.service',
    `sh -c 'until etcdctl get /tmp/key >/dev/null 2>&1; do echo "$(etcdctl ls /)"; done'`,
    `sh -c 'cat ~/a $HOME/b "%HOME/c" $PWD/etc/d $(pwd)/tmp # /etc'`,
    `sh -c 'a=$(pwd); for b in *; do ls $a/etc $b/etc $1/etc; done; command -v docker'`,
    `sh -c 'echo $((4 / 2)) $DATA; curl $URL/tmp'`,
  ])('runs with a warning: %s', async (line) => {
    const stdio = captureStdio();

    expect(await run(line, stdio, () => Promise.resolve(7))).toBe(7);
    expect(stdio.err()).toBe("you see the host's files, not those of n1: no namespaces\n");
  });

  it("is rejected with the location of the node's file, and with --host", async () => {
    await expect(run('rm -r /var/lib/etcd2')).rejects.toMatchObject({
      remedies: [
        `use var/lib/etcd2 for n1's /var/lib/etcd2, because commands start in ${root}`,
        "pass --host to corral exec or corral shell if you mean the host's /var/lib/etcd2",
      ],
    });
  });
});

describe("piped input of a command that sees the host's files", () => {
  /** Returns the input that reaches the command, and the code of the error if there is one. */
  async function pipe(line: string, ...chunks: readonly string[]): Promise<readonly unknown[]> {
    const stdin = Readable.from(chunks.map((chunk) => Buffer.from(chunk)));
    let input = '';
    const code = await run(line, captureStdio(stdin), async (stdio) => {
      input = await text(stdio.stdin!);
      return 0;
    }).catch((error: unknown) => (error as ClusterError).code);
    return [input, code];
  }

  it.each([
    'sh',
    'bash -eo pipefail',
    'bash -s a',
    'bash -es a',
    'bash /dev/stdin',
    `sh -c 'cd . && sh'`,
    'sudo -i',
  ])('ends before a rejected line for `%s`', async (line) => {
    const result = await pipe(line, 'cd /usr\nrm ../t', 'mp/x\n', 'echo later\n');

    expect(result).toEqual(['cd /usr\n', 'E_HOST_FILES']);
  });

  it('is checked up to a last line without a newline', async () => {
    expect(await pipe('sh', 'rm /etc/x')).toEqual(['', 'E_HOST_FILES']);
    expect(await pipe('sh', 'echo a\nec', 'ho b')).toEqual(['echo a\necho b', 0]);
  });

  it.each(['cat', 'sh -c cat', 'sh script'])('is only data for `%s`', async (line) => {
    expect(await pipe(line, '/etc/x\n')).toEqual(['/etc/x\n', 0]);
  });

  it('cannot be checked on a terminal, so the shell does not start', async () => {
    const stdio = captureStdio(Object.assign(new PassThrough(), { isTTY: true }));

    await expect(run('sh', stdio, () => expect.unreachable())).rejects.toMatchObject({
      code: 'E_HOST_FILES',
      remedies: expect.arrayContaining([expect.stringContaining('--host')]) as unknown,
    });
    expect(stdio.err()).toBe('');
  });

  it('reaches a shell before the input ends', async () => {
    const stdin = new PassThrough();
    stdin.write('exit 3\n');

    const code = await run('sh', captureStdio(stdin), async (stdio) => {
      await once(stdio.stdin!, 'data');
      return 3;
    });

    expect(code).toBe(3);
  });
});
