// A dry run of a boot must predict what the supervisor then does.
import { expect, it } from 'vitest';
import { dryRunBoot } from '../../src/supervisor/dry-run.js';
import { fakeNode, identityMapping } from '../test-node.js';

const serviceSection = '[Service]\nExecStart=/main\n';
const units: Readonly<Record<string, string>> = {
  'plain.service': serviceSection,
  'limited.service': `${serviceSection}MemoryMax=1G\n`,
  'docker-user.service': '[Service]\nExecStart=/usr/bin/docker run x\n',
  'needs-docker.service': `[Unit]\nRequires=docker.service\nAfter=docker.service\n${serviceSection}`,
  'needs-user.service': `[Unit]\nRequires=docker-user.service\nAfter=docker-user.service\n${serviceSection}`,
  'after-chain.service': `[Unit]\nRequires=needs-user.service\nAfter=needs-user.service\n${serviceSection}`,
  'needs-nothing.service': `[Unit]\nRequires=absent.service\n${serviceSection}`,
  'unmet.service': `[Unit]\nConditionPathExists=/nowhere\n${serviceSection}`,
  'needs-unmet.service': `[Unit]\nRequires=unmet.service\nAfter=unmet.service\n${serviceSection}`,
  'asserts.service': `[Unit]\nAssertPathExists=/nowhere\n${serviceSection}`,
  'broken.service': '[Service]\nExecStart=relative\n',
  'lonely.service': `[Unit]\nRequisite=absent.service\n${serviceSection}`,
  'data.mount': '[Mount]\nWhat=/dev/x\nWhere=/data\n',
  'ssh.socket': '[Socket]\nListenStream=22\nAccept=yes\n',
  'idle.timer': '[Timer]\nOnBootSec=1h\nUnit=plain.service\n',
  'lost.timer': '[Timer]\nOnBootSec=1h\n',
  'circle-a.service': `[Unit]\nRequires=circle-b.service\nAfter=circle-b.service\n${serviceSection}`,
  'circle-b.service': `[Unit]\nRequires=circle-a.service\nAfter=circle-a.service\n${serviceSection}`,
};

it('predicts the same state and reason for each unit as a real boot', async () => {
  await using node = fakeNode(units);
  const commands = [...Object.keys(units), 'masked.service', 'absent.service'].map((unit) => ({
    command: 'start',
    unit,
  }));
  node.writeUnit('masked.service', '');

  const predicted = dryRunBoot({ root: node.path, mapping: identityMapping }, commands);
  const booted = node.supervisor.boot(commands);
  for (let i = 0; i < 20; i += 1) await node.clock.advance(0);
  await booted;

  const actual = node.supervisor.units().map(({ name, state, reason = '', warnings = [] }) => ({
    name,
    ...(state === 'active' ? { state: 'starts' } : { state, reason }),
    warnings,
  }));
  const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
    a.name < b.name ? -1 : 1;
  expect([...predicted].sort(byName)).toEqual(actual.sort(byName));
  expect(new Set(predicted.map(({ state }) => state))).toEqual(
    new Set(['starts', 'skipped', 'failed']),
  );
});
