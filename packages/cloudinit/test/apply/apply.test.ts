// Tests what applyPlan reports while it runs, and how it continues after a failed step.
import { RecordingLog } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { applyPlan } from '../../src/apply/apply.js';
import { rootTarget } from '../../src/apply/root-target.js';
import { planBody } from '../support/cloud-config.js';
import { dumpTree, temporaryDir } from '../support/temporary-dir.js';

it('logs one line for each action', async () => {
  using dir = temporaryDir();
  const steps = planBody(
    'ssh_authorized_keys: [k]\nmanage_etc_hosts: localhost\nusers: [{coreos-ssh-import-github: a}]\n' +
      'coreos: {update: {group: beta}, units: [{name: a.service, mask: true}]}\n',
    { publicIpv4: '10.0.0.1' },
  );

  const { lines } = await applyPlan(steps, rootTarget({ root: dir.path }), {
    fetchKeys: () => Promise.resolve([]),
  });

  expect(lines).toEqual([
    "User object has no 'name' field, skipping",
    'Authorized SSH keys for core user',
    'Wrote file /etc/coreos/update.conf to filesystem',
    'Wrote file /etc/hosts to filesystem',
    'Updated /etc/environment',
    'Masking unit file "a.service"',
    'Result of "restart" on "update-engine.service": skipped',
  ]);
});

it('reports each line and problem once, in order', async () => {
  using dir = temporaryDir();
  const kinds = ['note', 'note', 'problem', 'problem', 'problem', 'note'] as const;
  const events: string[] = [];
  const logger = new RecordingLog();

  await applyPlan(
    kinds.map((kind, i) => ({ kind, text: String(i) })),
    rootTarget({ root: dir.path }),
    {
      logger,
      onLine: (text) => events.push(`note ${text}`),
      onProblem: (text) => events.push(`problem ${text}`),
    },
  );

  expect(events).toEqual(kinds.map((kind, i) => `${kind} ${i}`));
  expect(logger.lines.map(({ message }) => message)).toEqual(['2', '3', '4']);
});

it('reports the invalid keys among listed and imported ones', async () => {
  using dir = temporaryDir();
  const validKey =
    'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f';
  const steps = planBody(
    'users: [{name: core, ssh-authorized-keys: [listed], coreos-ssh-import-github: a}]\n',
  );

  const { problems } = await applyPlan(steps, rootTarget({ root: dir.path }), {
    fetchKeys: () => Promise.resolve([validKey, 'imported']),
  });

  expect(problems).toEqual([
    'SSH key of user core is not valid: "listed" is not a key type',
    'SSH key of user core is not valid: "imported" is not a key type',
  ]);
});

it('runs no further step after an abort', async () => {
  using dir = temporaryDir();
  const controller = new AbortController();

  const applying = applyPlan(
    planBody('write_files: [{path: /a}, {path: /b}]\n'),
    rootTarget({ root: dir.path }),
    {
      signal: controller.signal,
      onLine: () => controller.abort(),
    },
  );

  await expect(applying).rejects.toThrow('aborted');
  expect(dumpTree(dir.path)).toBe('== /a 644\n');
});

it('skips only the keys of a user that could not be created', async () => {
  using dir = temporaryDir();
  const steps = planBody(
    'users: [{name: a, groups: [nope], ssh-authorized-keys: [k]}]\nssh_authorized_keys: [k]\n',
  );

  const { lines } = await applyPlan(steps, rootTarget({ root: dir.path }), {
    onFailure: () => undefined,
  });

  expect(lines).toEqual(['Authorized SSH keys for core user']);
});

it.each([
  ['writeFile', 'write_files: [{path: /a}]', 'writing /a'],
  ['enable', 'coreos: {units: [{name: a.service, enable: true}]}', 'enable'],
])('names the step if %s fails unexpectedly', async (method, body, step) => {
  using dir = temporaryDir();
  const target = {
    ...rootTarget({ root: dir.path }),
    [method]: () => Promise.reject(new Error('EIO')),
  };

  await expect(applyPlan(planBody(`${body}\n`), target)).rejects.toThrow(`${step} failed: EIO`);
});
