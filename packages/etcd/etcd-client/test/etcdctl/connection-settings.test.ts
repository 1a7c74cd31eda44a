// Tests how etcdctl discovers a cluster through SRV records, and how it presents and verifies
// certificates.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { createTestAuthority } from '@corral/kit/testing';
import type { TestAuthority, CertFiles } from '@corral/kit/testing';
import { fakeMember, fakeTls, sendJson, setResponse } from '../support/fakes.js';
import { runCorralV2 } from '../support/etcdctl.js';

type Records = Readonly<Record<string, readonly { name: string; port: number }[]>>;

function fakeResolver(records: Records): (name: string) => Promise<Records[string]> {
  return (name) => {
    const matches = records[name];
    if (matches !== undefined) return Promise.resolve(matches);
    return Promise.reject(Object.assign(new Error('no'), { code: 'ENOTFOUND' }));
  };
}

describe('--discovery-srv', () => {
  it.each([
    [['-D', 'herd.test'], {}],
    [['--discovery-srv=herd.test', '--endpoints', 'http://127.0.0.1:1'], {}],
    [[], { ETCDCTL_DISCOVERY_SRV: 'herd.test', ETCDCTL_ENDPOINTS: 'http://127.0.0.1:1' }],
  ])(
    'uses the endpoints from SRV records (flags %j, environment %j)',
    async (args, environment) => {
      const member = await fakeMember((response) => sendJson(response, 200, setResponse));
      const { hostname, port } = new URL(member.url);
      const resolveSrv = fakeResolver({
        '_etcd-client._tcp.herd.test': [{ name: hostname, port: Number(port) }],
      });

      const result = await runCorralV2([...args, '--no-sync', 'get', '/a'], {
        environment,
        resolveSrv,
      });

      expect(result).toMatchObject({ code: 0, stderr: '' });
    },
  );

  it('combines the TLS and plain SRV records into https and http endpoints', async () => {
    const resolveSrv = fakeResolver({
      '_etcd-client-ssl._tcp.herd.test': [{ name: '127.0.0.1', port: 1 }],
      '_etcd-client._tcp.herd.test': [{ name: '127.0.0.1.', port: 2 }],
    });

    const result = await runCorralV2(['-D', 'herd.test', '--debug', '--no-sync', 'get', '/a'], {
      resolveSrv,
    });

    expect(result.stderr).toContain('https://127.0.0.1:1, http://127.0.0.1:2');
  });

  it('exits with 1 and names both lookups when there are no records', async () => {
    const result = await runCorralV2(['-D', 'herd.test', 'get', '/a'], {
      resolveSrv: fakeResolver({}),
    });

    expect(result).toEqual({
      code: 1,
      stdout: '',
      stderr:
        'dns lookup errors: lookup _etcd-client-ssl._tcp.herd.test: no such host and lookup ' +
        '_etcd-client._tcp.herd.test: no such host\n',
    });
  });
});

const dir = mkdtempSync(join(tmpdir(), 'corral-etcdctl-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));
const ca = createTestAuthority(dir);
const [server, client] = [ca.issue('server'), ca.issue('client')];

/** Starts an HTTPS member that accepts only client certificates signed by the CA. */
function secureMember(authority: TestAuthority, pair: CertFiles): Promise<string> {
  const options = {
    cert: readFileSync(pair.cert),
    key: readFileSync(pair.key),
    ca: readFileSync(authority.cert),
    requestCert: true,
  };
  return fakeTls(options, (_request, response) => sendJson(response, 200, setResponse));
}

describe('--cert-file, --key-file and --ca-file', () => {
  it('work both as flags and as environment variables', async () => {
    const endpoints = await secureMember(ca, server);
    const flags = ['--cert-file', client.cert, '--key-file', client.key, '--ca-file', ca.cert];
    const variables = {
      ETCDCTL_CERT_FILE: client.cert,
      ETCDCTL_KEY_FILE: client.key,
      ETCDCTL_CA_FILE: ca.cert,
    };

    const byFlag = await runCorralV2([...flags, '--no-sync', 'get', '/a'], { endpoints });
    const byVariable = await runCorralV2(['--no-sync', 'get', '/a'], {
      endpoints,
      environment: variables,
    });
    const withoutCert = await runCorralV2(['--ca-file', ca.cert, '--no-sync', 'get', '/a'], {
      endpoints,
    });
    const withoutCa = await runCorralV2(['--no-sync', 'get', '/a'], { endpoints });

    expect([byFlag.code, byVariable.code, withoutCert.code, withoutCa.code]).toEqual([0, 0, 4, 4]);
    expect(withoutCa.stderr).toContain('self-signed certificate in certificate chain');
  });

  const textFile = join(dir, 'text');
  writeFileSync(textFile, 'no certificate');

  it.each([
    [['--cert-file', 'C'], {}, 'KeyFile and CertFile must both be present[key: , cert: C]'],
    [['--key-file', 'K'], {}, 'KeyFile and CertFile must both be present[key: K, cert: ]'],
    [[], { ETCDCTL_KEY_FILE: 'K' }, 'KeyFile and CertFile must both be present[key: K, cert: ]'],
    [['--ca-file', '/none'], {}, 'open /none: no such file or directory'],
    [['--ca-file', textFile], {}, `no PEM certificate in ${textFile}`],
    [
      ['--cert-file', client.cert, '--key-file', server.key],
      {},
      'tls: private key does not match public key',
    ],
    [
      ['--cert-file', textFile, '--key-file', textFile],
      {},
      'tls: failed to use certificate and key: ',
    ],
  ])(
    'reject invalid values before any request is sent (flags %j, environment %j)',
    async (args, environment, message) => {
      const member = await fakeMember((response) => sendJson(response, 200, setResponse));

      const result = await runCorralV2([...args, 'get', '/a'], {
        endpoints: member.url,
        environment,
      });

      expect(result).toMatchObject({ code: 1, stdout: '' });
      expect(result.stderr).toContain(message);
      expect(member.requests).toEqual([]);
    },
  );
});
