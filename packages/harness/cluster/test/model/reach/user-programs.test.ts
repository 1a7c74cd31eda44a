// Tests how the user's programs are found among the processes of a container node.
import { expect, it } from 'vitest';
import { createProgramsScript, parsePrograms } from '../../../src/model/reach/user-programs.js';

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
  const output = `1/cgroup:0::/init.scope\n2/cgroup:0::/docker/${id}\n3/cgroup:0::/docker/${id}\ndisk 7\n${mounts}`;

  expect(parsePrograms(output)?.map(({ mountsNoDisk }) => mountsNoDisk)).toEqual([expected]);
});

it('returns nothing if the script did not run', () => {
  expect(parsePrograms('2/cgroup:0::/a.service')).toBeUndefined();
});

it.each([
  ['root', `3/status:Uid:\t0\n10/status:Uid:\t999\ncontainer ${id} false /db`, false],
  ['another user', `3/status:Uid:\t999\n10/status:Uid:\t0\ncontainer ${id} false /db`, true],
  ["another user on the host's network", `3/status:Uid:\t999\ncontainer ${id} true /db`, false],
])('classifies a container whose first process runs as %s', (_, lines, isNonRootContainer) => {
  const output = `1/cgroup:0::/\n10/cgroup:0::/docker/${id}\n3/cgroup:0::/docker/${id}\n${lines}`;

  expect(parsePrograms(output)).toEqual([{ name: 'container db', isNonRootContainer }]);
});

it('names a container by its short ID if Docker has no name for it', () => {
  const output = `1/cgroup:0::/init.scope\n2/cgroup:0::/docker/${id}`;

  expect(parsePrograms(output)).toMatchObject([{ name: 'container aaaaaaaaaaaa' }]);
});

it('attributes an open file to its own unit, and ignores one that was closed in the meantime', () => {
  const output = `1/cgroup:0::/init.scope
2/cgroup:0::/a.service
23/cgroup:0::/b.service
24/cgroup:0::/b.service
file 2/fd/3 /srv/closed
file 23/fd/3 /srv/b
device 23/fd/3 1`;

  expect(parsePrograms(output)).toEqual([
    { name: 'a.service' },
    { name: 'b.service', fileOutsideDisks: '/srv/b' },
  ]);
});

it('looks at open files only on a node with disks', () => {
  const withoutDisks = createProgramsScript([]);

  expect(withoutDisks).not.toContain('/fd');
  expect(createProgramsScript(['/my disk'])).toContain(
    `${withoutDisks}\nstat -c 'disk %d' '/my disk'\n`,
  );
});
