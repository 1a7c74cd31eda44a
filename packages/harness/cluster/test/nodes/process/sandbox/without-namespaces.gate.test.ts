// Tests a host that does not allow namespaces: the explanation, the suggested fix, and which units
// still run.
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { explainNamespaceError } from '../../../../src/nodes/process/sandbox/namespaces.js';
import { createTempDir } from '../../../support/temp-dir.js';
import {
  longSleep,
  oneshot,
  findProcesses,
  startNode,
  waitUntil,
} from '../../../support/process-node.js';

const fakeReader =
  (files: Readonly<Record<string, string>>) =>
  (path: string): string | undefined =>
    files[path];
const appArmor = '/proc/sys/kernel/apparmor_restrict_unprivileged_userns';

describe('explainNamespaceError', () => {
  it.each([
    [
      { [appArmor]: '1' },
      false,
      'this machine does not allow namespaces (kernel.apparmor_restrict_unprivileged_userns=1): ' +
        'sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0',
    ],
    [
      { '/proc/sys/kernel/unprivileged_userns_clone': '0' },
      false,
      'this machine does not allow namespaces (kernel.unprivileged_userns_clone=0): ' +
        'sudo sysctl -w kernel.unprivileged_userns_clone=1',
    ],
    [
      { [appArmor]: '1', '/proc/sys/user/max_user_namespaces': '0' },
      true,
      'this machine does not allow namespaces (user.max_user_namespaces=0): ' +
        'sudo sysctl -w user.max_user_namespaces=15000',
    ],
    [
      { '/.dockerenv': '' },
      true,
      'the container that Corral runs in does not allow namespaces (unshare: no): start it with ' +
        '--security-opt seccomp=unconfined --security-opt apparmor=unconfined ' +
        '--security-opt systempaths=unconfined',
    ],
    [{}, true, 'this machine does not allow namespaces (unshare: no)'],
  ])('explains the error given the host files %j (root: %s)', (files, isRoot, reason) => {
    expect(explainNamespaceError('unshare: no\nmore', fakeReader(files), isRoot)).toBe(reason);
  });

  it('names a missing util-linux program', () => {
    const expected = 'unshare was not found on this machine: install util-linux';

    expect(explainNamespaceError('spawn unshare ENOENT', fakeReader({}))).toBe(expected);
    expect(explainNamespaceError('sh: 1: setpriv: not found', fakeReader({}))).toContain(
      'setpriv was not found',
    );
  });

  it('names the sysctl when a real kernel denies namespaces', () => {
    const script =
      'echo 0 >/proc/sys/user/max_user_namespaces; cat /proc/sys/user/max_user_namespaces; ' +
      'unshare --user true';
    const { stdout, stderr } = spawnSync(
      'unshare',
      ['--user', '--map-root-user', 'sh', '-c', script],
      {
        encoding: 'utf8',
      },
    );

    const read = fakeReader({ '/proc/sys/user/max_user_namespaces': stdout.trim() });
    expect(explainNamespaceError(stderr, read, true)).toContain(
      'sysctl -w user.max_user_namespaces=15000',
    );
  });
});

describe('a node without namespaces', () => {
  const reason = 'namespaces are disabled';

  it("runs only safe Corral clients and the node's own binaries", async () => {
    const { unit, log } = await startNode(
      {
        client: oneshot('/usr/bin/etcdctl --version'),
        watch: oneshot('/usr/bin/etcdctl --timeout 1s exec-watch / -- /bin/sh'),
        hidden: `Environment=DO=exec-watch\n${oneshot('/usr/bin/etcdctl $DO / -- /bin/sh')}`,
        own: oneshot('/opt/bin/own'),
        script: oneshot('/opt/bin/script'),
        theirs: oneshot('/opt/bin/theirs'),
        shell: oneshot('/bin/sh -c "echo ran"'),
        stop: 'Type=oneshot\nExecStart=/opt/bin/own\nExecStop=/bin/echo ran',
        apply: oneshot('/usr/bin/coreos-cloudinit --from-file /x'),
      },
      '',
      {
        sandboxError: reason,
        prepareFiles: (root) => {
          mkdirSync(join(root, 'opt', 'bin'), { recursive: true });
          copyFileSync('/bin/true', join(root, 'opt', 'bin', 'own'));
          writeFileSync(join(root, 'opt', 'bin', 'script'), '#!/bin/sh\necho ran\n', {
            mode: 0o755,
          });
          // The kernel resolves a script's interpreter on the host, even if the node has its own.
          mkdirSync(join(root, 'bin'));
          copyFileSync('/bin/true', join(root, 'bin', 'cat'));
          writeFileSync(join(root, 'opt', 'bin', 'theirs'), '#!/bin/cat\n', { mode: 0o755 });
        },
      },
    );

    expect(log('client')).toMatch(/^etcdctl version/);
    expect((await unit('hidden'))?.reason).toContain('which needs an isolated root file system');
    expect(await unit('own')).toMatchObject({ state: 'inactive', detail: 'done' });
    for (const [name, program] of [
      ['script', '/opt/bin/script'],
      ['theirs', '/opt/bin/theirs'],
      ['shell', '/bin/sh'],
      ['stop', '/bin/echo'],
      ['watch', '/usr/bin/etcdctl'],
      ['apply', '/usr/bin/coreos-cloudinit'],
    ] as const) {
      expect(await unit(name)).toMatchObject({
        state: 'skipped',
        reason: `it runs ${program}, which needs an isolated root file system: ${reason}`,
      });
      expect(log(name)).toBe('');
    }
  });

  it('does not create sandbox mount points in the node root', async () => {
    const { root } = await startNode({ a: oneshot('/bin/true') }, '', { sandboxError: reason });

    expect(existsSync(join(root, 'proc'))).toBe(false);
  });
});

/** Returns the host PID of process 1 in the PID namespace of `pid`. */
function findInitPid(pid: number): number {
  const pidNamespace = readlinkSync(`/proc/${pid}/ns/pid`);
  const initPid = readdirSync('/proc').find((name) => {
    try {
      const isInit = /^NSpid:.*\d\t1$/m.test(readFileSync(`/proc/${name}/status`, 'utf8'));
      return isInit && readlinkSync(`/proc/${name}/ns/pid`) === pidNamespace;
    } catch {
      return false;
    }
  });
  return Number(initPid);
}

describe('a node whose root file system cannot be created', () => {
  it('reports the cause without disabling namespaces for other nodes', async () => {
    const file = 'write_files:\n  - path: /srv\n    content: text';
    const { namespaceSupport, unit } = await startNode({ a: oneshot('/bin/true') }, file);

    expect(await unit('a')).toMatchObject({
      state: 'skipped',
      reason: expect.stringMatching(/needs an isolated root file system: .*EEXIST.*srv/) as string,
    });
    expect(namespaceSupport.deniedReason).toBeUndefined();
  });
});

describe('a running unit after namespaces become unavailable', () => {
  it.each(['stop', 'restart'])(
    'runs none of its commands on the host during a `%s`',
    async (action) => {
      const hostDir = createTempDir();
      const touch = `/bin/sh -c 'touch ${hostDir}/mark'`;
      const mainCommand = longSleep();
      const { node, namespaceSupport, unit } = await startNode({
        a: `Restart=always\nExecStart=/bin/sh -c 'touch ${hostDir}/mark; exec ${mainCommand}'
ExecStop=${touch}\nExecStopPost=${touch}`,
      });
      await waitUntil('the unit to start', () => findProcesses(mainCommand).length === 1);
      const [pid = 0] = findProcesses(mainCommand);
      namespaceSupport.deniedReason = 'namespaces are disabled';

      if (action === 'restart') {
        process.kill(findInitPid(pid), 'SIGKILL');
        await waitUntil('the restart to be rejected', async () =>
          /needs an isolated root file system: namespaces are disabled/.test(
            (await unit('a'))?.reason ?? '',
          ),
        );
      }
      await node.stop();

      expect(readdirSync(hostDir)).toEqual([]);
    },
  );
});
