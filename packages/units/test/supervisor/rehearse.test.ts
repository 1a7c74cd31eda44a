// A dry run of a boot must predict what the supervisor then does.
import { expect, it } from 'vitest';
import { rehearseBoot } from '../../src/supervisor/rehearse.js';
import { fakeNode, plainMapping } from '../node-root.js';

const main = '[Service]\nExecStart=/main\n';
const units: Readonly<Record<string, string>> = {
  'plain.service': main,
  'limited.service': `${main}MemoryMax=1G\n`,
  'docker-user.service': '[Service]\nExecStart=/usr/bin/docker run x\n',
  'needs-docker.service': `[Unit]\nRequires=docker.service\nAfter=docker.service\n${main}`,
  'needs-user.service': `[Unit]\nRequires=docker-user.service\nAfter=docker-user.service\n${main}`,
  'after-chain.service': `[Unit]\nRequires=needs-user.service\nAfter=needs-user.service\n${main}`,
  'needs-nothing.service': `[Unit]\nRequires=absent.service\n${main}`,
  'unmet.service': `[Unit]\nConditionPathExists=/nowhere\n${main}`,
  'needs-unmet.service': `[Unit]\nRequires=unmet.service\nAfter=unmet.service\n${main}`,
  'asserts.service': `[Unit]\nAssertPathExists=/nowhere\n${main}`,
  'broken.service': '[Service]\nExecStart=relative\n',
  'lonely.service': `[Unit]\nRequisite=absent.service\n${main}`,
  'data.mount': '[Mount]\nWhat=/dev/x\nWhere=/data\n',
  'ssh.socket': '[Socket]\nListenStream=22\nAccept=yes\n',
  'idle.timer': '[Timer]\nOnBootSec=1h\nUnit=plain.service\n',
  'lost.timer': '[Timer]\nOnBootSec=1h\n',
  'circle-a.service': `[Unit]\nRequires=circle-b.service\nAfter=circle-b.service\n${main}`,
  'circle-b.service': `[Unit]\nRequires=circle-a.service\nAfter=circle-a.service\n${main}`,
};

it('predicts every way in which a unit starts, is skipped or fails', async () => {
  await using node = fakeNode(units);
  const commands = [...Object.keys(units), 'masked.service', 'absent.service'].map((unit) => ({
    command: 'start',
    unit,
  }));
  node.unit('masked.service', '');

  const told = rehearseBoot({ root: node.path, mapping: plainMapping }, commands);
  const booted = node.supervisor.boot(commands);
  for (let i = 0; i < 20; i += 1) await node.clock.advance(0);
  await booted;

  const became = node.supervisor.units().map(({ name, state, reason = '', warnings = [] }) => ({
    name,
    ...(state === 'active' ? { state: 'starts' } : { state, reason }),
    warnings,
  }));
  const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
    a.name < b.name ? -1 : 1;
  expect([...told].sort(byName)).toEqual(became.sort(byName));
  expect(new Set(told.map(({ state }) => state))).toEqual(new Set(['starts', 'skipped', 'failed']));
});
