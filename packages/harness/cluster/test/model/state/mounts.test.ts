// Tests generating an fstab for a node's mounts, and rewriting the paths and addresses in the flags
// of Corral's own servers.
import { expect, it } from 'vitest';
import { formatFstab } from '../../../src/model/state/mounts.js';
import { mapFlags } from '../../../src/nodes/process/environment/mapping.js';

const mountInfo = `21 1 8:1 / / rw,relatime - ext4 /dev/a rw
22 21 0:5 / /dev rw,nosuid,noexec - devtmpfs dev rw
23 21 0:6 / /home/a\\040b rw,nosuid,nodev - ext4 /dev/b rw
`;

it("keeps the source's `nosuid` and `nodev` options on read-only mounts, and escapes spaces", () => {
  const text = formatFstab(
    [
      { kind: 'bind', from: '/home/a b/c', to: '/r/x y', readOnly: true },
      { kind: 'bind', from: '/home/other', to: '/r/z', readOnly: true, deep: true },
      { kind: 'bind', from: '/dev/null', to: '/r/null', readOnly: false },
      { kind: 'tmpfs', to: '/r/shm', options: 'mode=1777' },
    ],
    mountInfo,
  );

  expect(text).toBe(
    '/home/a\\040b/c /r/x\\040y none bind,ro,nosuid,nodev 0 0\n' +
      '/home/other /r/z none rbind,ro 0 0\n' +
      '/dev/null /r/null none bind 0 0\n' +
      'tmpfs /r/shm tmpfs mode=1777 0 0\n',
  );
});

it('makes mounts nested in a read-only directory read-only too', () => {
  const nestedMounts = `24 22 0:7 / /dev/a/b rw,nosuid - tmpfs t rw\n25 22 0:8 / /dev/a rw - tmpfs t rw\n`;
  const text = formatFstab(
    [{ kind: 'bind', from: '/dev', to: '/r/dev', readOnly: true, deep: true }],
    mountInfo + nestedMounts,
  );

  expect(text).toBe(
    '/dev /r/dev none rbind,ro,nosuid,noexec 0 0\n' +
      '/dev/a /r/dev/a none rbind,ro 0 0\n' +
      '/dev/a/b /r/dev/a/b none rbind,ro,nosuid 0 0\n',
  );
});

it("rewrites paths and listen addresses in flags to use the node's root and address", () => {
  const pathFlags = [
    '--data-dir=/var/lib/x',
    '-wal-dir',
    '/wal',
    '--name',
    '/n',
    '--cert-file',
    '/c.pem',
    '--backup-dir',
    '-x/../../out',
  ];
  const otherFlags = ['--listen-client-urls=http://0.0.0.0:1', '--proxy=on'];

  expect(
    mapFlags([...pathFlags, ...otherFlags], { address: '127.9.0.1', root: '/state/root' }),
  ).toEqual([
    '--data-dir=/state/root/var/lib/x',
    '-wal-dir',
    '/state/root/wal',
    '--name',
    '/n',
    '--cert-file',
    '/state/root/c.pem',
    '--backup-dir',
    '/state/root/out',
    '--listen-client-urls=http://127.9.0.1:1',
    '--proxy=on',
  ]);
});
