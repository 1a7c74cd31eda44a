// Condition… options that test properties of the node, such as whether this is its first boot.
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fakeNode } from '../test-node.js';

function nodeWithCondition(condition: string) {
  return fakeNode({ 'a.service': `[Unit]\n${condition}\n[Service]\nExecStart=/a\n` });
}
const start = { command: 'start', unit: 'a.service' };

it("meets ConditionFirstBoot= only on a node's first boot", async () => {
  await using node = nodeWithCondition('ConditionFirstBoot=yes');
  node.writeUnit('b.service', '[Unit]\nConditionFirstBoot=!yes\n[Service]\nExecStart=/b\n');
  const boot = () => node.supervisor.boot([start, { command: 'start', unit: 'b.service' }]);

  await boot();
  expect(node.reasonOf('a.service')).toBeUndefined();
  expect(node.reasonOf('b.service')).toMatch(
    /^this is the first boot of the node, so ConditionFirstBoot= is not met/,
  );
  await node.supervisor.stopAll();
  await boot();

  expect(node.reasonOf('a.service')).toMatch(
    /^this is not the first boot of the node, so ConditionFirstBoot= is not met/,
  );
  expect(node.reasonOf('b.service')).toBeUndefined();
});

it('does not report a first boot if the node has etcd data but no boot marker', async () => {
  await using node = nodeWithCondition('ConditionFirstBoot=yes');
  node.writeFile('var/lib/etcd2/member/wal/0.wal', '');

  await node.supervisor.boot([start]);

  expect(node.stateOf('a.service')).toBe('skipped');
});

it.each([
  ['PathExistsGlob=/srv/*/[a-c]?.db', true],
  ['PathExistsGlob=!/srv/*/a1.db', false],
  ['PathExistsGlob=/srv/*.db', false],
  ['PathExistsGlob=/srv/data/*hidden', false],
  ['PathIsSymbolicLink=/srv/link', true],
  ['PathIsSymbolicLink=/srv/data', false],
  ['PathIsMountPoint=/', true],
  ['PathIsMountPoint=/srv/data', false],
  ['FileNotEmpty=/etc/os-release', true],
  ['FileNotEmpty=/srv/data', false],
  ['FileIsExecutable=/srv/data', false],
  ['User=root', true],
  ['User=core', false],
  ['Group=0', true],
  ['Architecture=native', true],
  ['Architecture=vax', false],
  ['Virtualization=container', true],
  ['Virtualization=!container', false],
  ['Virtualization=vm', false],
  ['KernelCommandLine=!corral.no-such-word', true],
  ['KernelCommandLine=corral.no-such-word', false],
  ['PathIsReadWrite=/srv', true],
  ['PathIsReadWrite=/none', false],
  ['PathIsEncrypted=/srv', false],
  ['KernelVersion=>=2.6 <100', true],
  ['KernelVersion=<2.6', false],
  ['KernelVersion=*', true],
  ['Memory=1M', true],
  ['Memory=<1M', false],
  ['CPUs=>0', true],
  ['CPUs=1000000', false],
  ['OSRelease=ID=coreos VERSION_ID>=1068.9', true],
  ['OSRelease=ID=debian', false],
  ['Security=selinux', false],
  ['Capability=CAP_CHOWN', true],
  ['Capability=CAP_SYS_ADMIN', false],
  ['MemoryPressure=100%', true],
])('evaluates Condition%s to %s', async (condition, isMet) => {
  await using node = nodeWithCondition(`Condition${condition}`);
  node.writeFile('srv/data/a1.db', '');
  node.writeFile('srv/data/.hidden', '');
  node.writeFile('etc/os-release', 'ID=coreos\nVERSION_ID="1068.10.0"\n');
  symlinkSync('data', join(node.path, 'srv/link'));

  expect(await node.supervisor.start('a.service')).toBe(isMet ? 'done' : 'skipped');
});

it.each(['ConditionNeedsUpdate=/etc', 'ConditionNeedsUpdate=!/etc', 'AssertCredential=x'])(
  'skips a unit with %s, which only systemd can check',
  async (line) => {
    await using node = nodeWithCondition(line);

    expect(await node.supervisor.start('a.service')).toBe('skipped');
    expect(node.reasonOf('a.service')).toMatch(/cannot be checked on a process node/);
  },
);

it.each(['ConditionPathExists=|/none', 'ConditionCredential=|x'])(
  'starts a unit if one of its "|" conditions is met, even with %s',
  async (otherCondition) => {
    await using node = nodeWithCondition(`${otherCondition}\nConditionUser=|root`);

    expect(await node.supervisor.start('a.service')).toBe('done');
  },
);
