// Tests the cluster's ssh key, including that OpenSSH can read it.
import { execFileSync, spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { ensureSshKey, generateSshKey } from '../../../src/nodes/docker/ssh-key.js';
import { temporaryFolder } from '../../support/folder.js';

function folder(): string {
  const made = temporaryFolder();
  return made;
}

const hasKeygen = spawnSync('ssh-keygen', ['-?']).error === undefined;
if (!hasKeygen)
  reportNotTested('ssh keys are not checked with OpenSSH: ssh-keygen is not installed');

describe('the cluster ssh key', () => {
  it('is generated once and is readable only by its owner', () => {
    const cluster = folder();

    const first = ensureSshKey(cluster);
    const again = ensureSshKey(cluster);

    expect([first.isNew, again.isNew]).toEqual([true, false]);
    expect(again.publicKey).toBe(first.publicKey);
    expect(statSync(join(cluster, 'ssh/id_ed25519')).mode & 0o777).toBe(0o600);
  });

  it('is random and in authorized_keys format', () => {
    const [one, two] = [generateSshKey('a'), generateSshKey('a')];

    expect(one.publicKey).toMatch(/^ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI\S{43} a$/);
    expect(one.publicKey).not.toBe(two.publicKey);
  });

  it.runIf(hasKeygen)('yields the same public key when ssh-keygen reads it', () => {
    const cluster = folder();
    const { publicKey } = ensureSshKey(cluster);

    const words = ['-y', '-P', '', '-f', join(cluster, 'ssh/id_ed25519')];
    const derived = execFileSync('ssh-keygen', words).toString().trim();

    expect(derived).toBe(publicKey);
  });
});
