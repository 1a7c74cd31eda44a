// Tests the size limit for Docker's configuration files and certificates.
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { connectionRefusedUrl } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { connectEngine } from '../../src/engine/engine.js';
import { candidateEndpoints } from '../../src/engine/endpoints.js';

/** Creates a sparse file that is one byte over the limit. Returns its directory and the expected error message. */
function createOversizedFile(name: string) {
  const dir = mkdtempSync(join(tmpdir(), 'corral-docker-files-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const file = join(dir, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, '');
  truncateSync(file, 16 * 1024 * 1024 + 1);
  return { dir, message: `cannot read ${file}: larger than the limit of 16 MiB` };
}

it('rejects an oversized config.json instead of falling back to another daemon', () => {
  const { dir, message } = createOversizedFile('config.json');

  expect(() => candidateEndpoints({ DOCKER_CONFIG: dir })).toThrow(message);
});

it('rejects an oversized context file', () => {
  const id = createHash('sha256').update('big').digest('hex');
  const { dir, message } = createOversizedFile(`contexts/meta/${id}/meta.json`);

  expect(() => candidateEndpoints({ DOCKER_CONFIG: dir, DOCKER_CONTEXT: 'big' })).toThrow(message);
});

it('rejects an oversized certificate', async () => {
  const { dir, message } = createOversizedFile('ca.pem');
  const environment = {
    DOCKER_HOST: (await connectionRefusedUrl()).replace('http:', 'tcp:'),
    DOCKER_TLS_VERIFY: '1',
    DOCKER_CERT_PATH: dir,
  };

  await expect(connectEngine(environment)).rejects.toMatchObject({ code: 'E_NO_DOCKER', message });
});
