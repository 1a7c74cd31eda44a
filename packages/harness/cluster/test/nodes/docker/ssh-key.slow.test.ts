import { execFileSync, spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { ensureSshKey, generateSshKey } from '../../../src/nodes/docker/ssh-key.js';
import { createTempDir } from '../../support/temp-dir.js';

const hasKeygen = spawnSync('ssh-keygen', ['-?']).error === undefined;
if (!hasKeygen)
  reportNotTested('ssh keys are not checked with OpenSSH: ssh-keygen is not installed');

describe('the cluster ssh key', () => {
  it('is generated once and is readable only by its owner', () => {
    const clusterDir = createTempDir();

    const first = ensureSshKey(clusterDir);
    const second = ensureSshKey(clusterDir);

    expect([first.isNew, second.isNew]).toEqual([true, false]);
    expect(second.publicKey).toBe(first.publicKey);
    expect(statSync(join(clusterDir, 'ssh/id_ed25519')).mode & 0o777).toBe(0o600);
  });

  it('is random and in authorized_keys format', () => {
    const [first, second] = [generateSshKey('a'), generateSshKey('a')];

    expect(first.publicKey).toMatch(/^ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI\S{43} a$/);
    expect(first.publicKey).not.toBe(second.publicKey);
  });

  it.runIf(hasKeygen)('yields the same public key when ssh-keygen reads it', () => {
    const clusterDir = createTempDir();
    const { publicKey } = ensureSshKey(clusterDir);

    const args = ['-y', '-P', '', '-f', join(clusterDir, 'ssh/id_ed25519')];
    const derived = execFileSync('ssh-keygen', args).toString().trim();

    expect(derived).toBe(publicKey);
  });
});
