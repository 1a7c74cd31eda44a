// Tests that two cloud-configs are compared by their effects, without revealing secrets.
import { describe, expect, it } from 'vitest';
import { comparePlans } from '../../src/explain/compare-plans.js';
import type { PlanChange } from '../../src/explain/compare-plans.js';
import { planBody } from '../support/cloud-config.js';

function compare(before: string, after: string, secrets = false): readonly PlanChange[] {
  return comparePlans(planBody(before), planBody(after), { secrets });
}

const summarize = (changes: readonly PlanChange[]): readonly string[] =>
  changes.map(({ change, kind, subject }) => `${change} ${kind} ${subject}`.trimEnd());

describe('equivalent configs', () => {
  it('reports no changes if only the YAML formatting differs', () => {
    const flow = 'hostname: a\ncoreos: {units: [{name: x.service, command: start}]}\n';
    const block = `# a comment
coreos:
  units:
    - command: start
      name: "x.service"
hostname: 'a'
`;

    expect(compare(flow, block)).toEqual([]);
  });
});

describe('different configs', () => {
  it('lists what was added, removed or changed', () => {
    const before = `hostname: a
users: [{name: ann}, {name: bob, shell: /bin/sh}]
write_files: [{path: /a, content: x}, {path: /b, permissions: "0644"}]
coreos:
  etcd2: {heartbeat-interval: 100}
  units: [{name: x.service, command: start}, {name: y.service, command: start}]
`;
    const after = `hostname: b
users: [{name: bob, shell: /bin/bash}, {name: eve}]
write_files: [{path: /b, permissions: "0600"}, {path: /c}]
coreos:
  etcd2: {heartbeat-interval: 200}
  units: [{name: y.service, command: start}, {name: x.service, command: start}, {name: z.service, mask: true}]
`;
    const changes = compare(before, after);

    expect(summarize(changes)).toEqual([
      'changed hostname',
      'removed user ann',
      'changed user bob',
      'removed file /a',
      'changed file /b',
      'changed setting etcd2 heartbeat-interval',
      'changed order commands to units',
      'added user eve',
      'added file /c',
      'added unit z.service',
    ]);
    expect(changes[4]?.facts).toEqual([{ name: 'mode', before: '0644', after: '0600' }]);
  });

  it('includes a unified diff of a changed file', () => {
    const configWithFile = (content: string): string =>
      `write_files: [{path: /a, content: ${JSON.stringify(content)}}]\n`;
    const [change] = compare(
      configWithFile('1\n2\n3\n4\n5\n6\n'),
      configWithFile('1\n2\n3\n4\nfive\n6'),
    );

    expect(change?.lines).toEqual([
      '@@ -2,5 +2,5 @@',
      ' 2',
      ' 3',
      ' 4',
      '-5',
      '-6',
      '+five',
      '+6 (no newline at end of file)',
    ]);
  });
});

describe('secrets', () => {
  const privateKey = (letter: string): string =>
    `-----BEGIN RSA PRIVATE KEY-----\\n${letter.repeat(20)}\\n-----END RSA PRIVATE KEY-----\\n`;
  const configWithSecrets = (letter: string): string => `users:
  - {name: core, passwd: $6$salt$${letter.repeat(20)}}
write_files:
  - {path: /key.pem, content: "${privateKey(letter)}"}
  - {path: /run.sh, content: "curl -H 'Authorization: Bearer ${letter.repeat(20)}' x\\nDB_PASSWORD=${letter.repeat(20)}\\n"}
  - {path: /own, permissions: "0600", content: ${letter.repeat(20)}}
coreos: {fleet: {etcd-password: ${letter.repeat(20)}}}
`;

  it('detects changed secrets without revealing them', () => {
    const changes = compare(configWithSecrets('a'), configWithSecrets('b'));

    expect(summarize(changes)).toEqual([
      'changed user core',
      'changed file /key.pem',
      'changed file /run.sh',
      'changed file /own',
      'changed setting fleet etcd-password',
    ]);
    expect(JSON.stringify(changes)).not.toMatch(/a{8}|b{8}/);
  });

  it('reveals secrets if the secrets option is set', () => {
    expect(
      JSON.stringify(compare(configWithSecrets('a'), configWithSecrets('b'), true)).match(/a{20}/g)
        ?.length,
    ).toBe(6);
  });
});
