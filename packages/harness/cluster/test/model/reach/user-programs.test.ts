// Tests how the user's programs are found among the processes of a container node.
import { expect, it } from 'vitest';
import { parsePrograms } from '../../../src/model/reach/user-programs.js';

const id = 'a'.repeat(64);

it.each([
  ['v2', '0::', `/system.slice/docker-${id}.scope`],
  ['v1', '1:name=systemd:', `/docker/${id}`],
  ['v1 without a namespace', `1:name=systemd:/docker/${'b'.repeat(64)}`, `/docker/${id}`],
])('lists units and containers with cgroup %s', (_, prefix, container) => {
  const output = `1/cgroup:${prefix}/init.scope
2/cgroup:${prefix}/system.slice/etcd2.service
3/cgroup:${prefix}/system.slice/systemd-journald.service
4/cgroup:${prefix}/system.slice/system-web.slice/web@1.service
5/cgroup:${prefix}${container}
5/status:Uid:\t999\t999
container ${id} false /db`;

  expect(parsePrograms(output)).toEqual([
    { name: 'web@1.service' },
    { name: 'container db', isNonRootContainer: true },
  ]);
});

it("ignores systemd's v1 hierarchy if the node does not use it", () => {
  const output = `1/cgroup:9:name=systemd:/
1/cgroup:0::/init.scope
2/cgroup:9:name=systemd:/
2/cgroup:0::/system.slice/web.service`;

  expect(parsePrograms(output)).toEqual([{ name: 'web.service' }]);
});

it.each([
  ['a data file', 'file 2/fd/3 /srv/a b', '/srv/a b'],
  ['a log', 'file 2/fd/3 /srv/a.log', undefined],
  ['its output', 'file 2/fd/1 /srv/a\ndevice 2/fd/1 1', undefined],
  ['a file on a disk too', 'file 2/fd/3 /srv/a\nfile 2/fd/4 /b\ndevice 2/fd/4 7', undefined],
])('tells whether a unit that writes %s is outside the disks', (_, files, fileOutsideDisks) => {
  const output = `1/cgroup:0::/init.scope\n2/cgroup:0::/a.service\ndisk 7\ndevice 2/fd/3 1\n${files}`;

  expect(parsePrograms(output)).toEqual([{ name: 'a.service', fileOutsideDisks }]);
});

it.each([
  ['1/mountinfo', true],
  ['1/mountinfo\n2/mountinfo', undefined],
])('tells from %j whether a container mounts no disk', (mounts, expected) => {
  const output = `1/cgroup:0::/init.scope\n2/cgroup:0::/docker/${id}\ndisk 7\n${mounts}`;

  expect(parsePrograms(output)?.map(({ mountsNoDisk }) => mountsNoDisk)).toEqual([expected]);
});
