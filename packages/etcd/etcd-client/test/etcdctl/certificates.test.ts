// Tests which certificates etcdctl accepts, and its messages for the ones that it rejects.
import { appendFileSync, readFileSync } from 'node:fs';
import type { IssueOptions } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { runCorralV2 } from '../support/etcdctl.js';
import { fakeTlsWithNewCa } from '../support/fakes.js';

const serve = (certificateOptions: IssueOptions): ReturnType<typeof fakeTlsWithNewCa> =>
  fakeTlsWithNewCa(certificateOptions, (_request, response) => {
    response.end('{"action":"get","node":{"key":"/a","value":"here"}}');
  });

describe('certificate verification', () => {
  const getArgs = ['--no-sync', 'get', '/a'];

  it('rejects a SHA-1 server certificate from a trusted CA, and explains why', async () => {
    const { url: endpoints, ca } = await serve({ digest: 'sha1' });

    const result = await runCorralV2(['--ca-file', ca, ...getArgs], { endpoints });

    expect(result.stderr).toContain('too weak. The certificate is signed with SHA-1 or MD5.');
  });

  it('accepts a SHA-1 server certificate that was itself added to the CA file', async () => {
    const { url: endpoints, ca, cert } = await serve({ digest: 'sha1' });
    appendFileSync(ca, readFileSync(cert));

    const result = await runCorralV2(['--ca-file', ca, ...getArgs], { endpoints });

    expect(result).toEqual({ stdout: 'here\n', stderr: '', code: 0 });
  });

  it("suggests --ca-file when the server's CA is unknown", async () => {
    const { url: endpoints } = await serve({});

    const result = await runCorralV2(getArgs, { endpoints });

    // OpenSSL's message depends on whether the server also sends its CA certificate.
    expect(result.stderr).toMatch(/certificate.*\. Pass its CA certificate with --ca-file/);
  });

  it('rejects an expired server certificate, and explains why', async () => {
    const { url: endpoints, ca } = await serve({ days: 0 });

    const result = await runCorralV2(['--ca-file', ca, ...getArgs], { endpoints });

    expect(result.stderr).toContain('certificate has expired. The server needs a new certificate');
  });

  it('reports a --cert-file that contains no certificate', async () => {
    const { url: endpoints, ca, cert } = await serve({});
    const key = cert.replace(/crt$/, 'key');

    const result = await runCorralV2(
      ['--cert-file', key, '--key-file', key, '--ca-file', ca, ...getArgs],
      {
        endpoints,
      },
    );

    expect(result.stderr).toContain(
      'tls: failed to use certificate and key: no PEM certificate found',
    );
  });
});
