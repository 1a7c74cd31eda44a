// Tests `--tls`, with a test command that connects to its temporary cluster over TLS.
import { createPrivateKey } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { issueCertificates } from '@corral/kit';
import { afterAll, describe, expect, it } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';

const home = createTempHome(afterAll);
const application = join(home, 'program.mjs');
writeFileSync(
  application,
  `import { readFileSync } from 'node:fs';
  import { request } from 'node:https';
  const { CORRAL_URL, ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY } = process.env;
  const [ca, cert, key] = [ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY].map((file) => readFileSync(file));
  const put = request(CORRAL_URL + '/v3/kv/put', { method: 'POST', ca, cert, key }, (response) => {
    console.log(response.statusCode);
    response.resume();
  });
  put.end('{"key":"YQ=="}');`,
);
const command = ['--', process.execPath, application];

it('provides certificates to the command with `corral run --tls`', async () => {
  const { code, stdout } = await runInProcess(['run', '--central', '1', '--tls', ...command], {
    home,
  });

  expect([code, stdout]).toEqual([0, '200\n']);
});

it('injects faults with `corral try --tls`, and keeps --tls in the suggested reproduction command', async () => {
  const options = ['--central', '1', '--tls', '--only', 'Put a#1=answer-lost'];
  const { code, stdout } = await runInProcess(['try', ...options, ...command], { home });

  expect(code).toBe(9);
  expect(stdout).toContain("corral try --only 'Put a#1=answer-lost' --central 1 --tls -- ");
});

describe("with the suite's own certificate", () => {
  const dayMs = 86_400_000;
  const issue = (hosts: readonly string[], now = Date.now()) =>
    issueCertificates({ authorityName: 'shop', hosts, now, days: 2 });
  const { authority, server, issueClient } = issue(['localhost']);
  const flags = ['--central', '1', '--tls-cert', 'my cert.pem', '--tls-key', 'key.pem'];
  const writePair = ({ cert, key }: typeof server): void => {
    writeFileSync(join(home, 'my cert.pem'), cert);
    writeFileSync(join(home, 'key.pem'), key);
  };
  writeFileSync(join(home, 'ca.pem'), authority);
  writeFileSync(
    join(home, 'pinned.cjs'),
    `const options = { method: 'POST', ca: require('node:fs').readFileSync('ca.pem') };
    const url = process.env.SHOP_URL ?? process.env.ETCD_ENDPOINTS;
    require('node:https').request(url + '/v3/kv/put', options, (response) => {
      console.log(response.statusCode);
      response.resume();
    }).end('{"key":"YQ=="}');`,
  );
  const pinnedCommand = ['--', process.execPath, 'pinned.cjs'];

  it('gives `corral run` addresses that the certificate is valid for', async () => {
    writePair(server);
    const args = ['run', ...flags, '--env', 'SHOP_URL={url}', ...pinnedCommand];

    const { code, stdout } = await runInProcess(args, { home });

    expect([code, stdout]).toEqual([0, '200\n']);
  });

  it('injects faults, and keeps the files in the reproduction command', async () => {
    writePair(server);
    const args = ['try', ...flags, '--only', 'Put a#1=answer-lost', ...pinnedCommand];

    const { code, stdout } = await runInProcess(args, { home });

    expect(code).toBe(9);
    expect(stdout).toContain("--tls-cert 'my cert.pem' --tls-key key.pem -- ");
  });

  const encryptedKey = createPrivateKey(server.key).export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-128-cbc',
    passphrase: 'secret',
  });

  it.each([
    ['no PEM certificate found', { ...server, cert: 'text' }],
    ['the key belongs to another certificate', { ...server, key: issueClient('a').key }],
    ['the key is encrypted', { ...server, key: encryptedKey }],
    ['the certificate expired', issue(['localhost'], Date.now() - 9 * dayMs).server],
    ['not valid before', issue(['localhost'], Date.now() + 9 * dayMs).server],
    ['lacks serverAuth', issueClient('a')],
    ['DNS:etcd.example', issue(['etcd.example']).server],
  ])('rejects unusable files with "%s"', async (message, pair) => {
    writePair(pair);

    const { code, stderr } = await runInProcess(['try', ...flags, '--', 'true'], { home });

    expect(code).toBe(2);
    expect(stderr).toContain(message);
  });
});
