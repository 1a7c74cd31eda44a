// TLS on the client port: which clients are accepted, how the others are rejected, and certificate
// reloading.
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { connect as tcpConnect } from 'node:net';
import { join } from 'node:path';
import { connect } from 'node:tls';
import type { ConnectionOptions, PeerCertificate } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { RecordingLog, createTestAuthority } from '@corral/kit/testing';
import type { TestAuthority, CertFiles } from '@corral/kit/testing';
import { singleMemberArgs, startFromArgs, temporaryDirectory } from '../support/member.js';

// Each CA gets its own directory, because their certificates have the same file names.
const [caDir, otherCaDir] = [await temporaryDirectory(), await temporaryDirectory()];
afterAll(async () => {
  await caDir[Symbol.asyncDispose]();
  await otherCaDir[Symbol.asyncDispose]();
});
const ca = createTestAuthority(caDir.path);
const otherCa = createTestAuthority(otherCaDir.path);

type TlsMember = AsyncDisposable & {
  readonly url: string;
  readonly ca: TestAuthority;
  /** The files that the member reads. */
  readonly files: CertFiles & { readonly ca: string };
  readonly dir: string;
  readonly log: RecordingLog;
};

async function startTlsMember(args: readonly string[] = []): Promise<TlsMember> {
  const directory = await temporaryDirectory();
  const dir = directory.path;
  const pair = ca.issue('server');
  // Use copies, because tests overwrite these files.
  const files = {
    cert: join(dir, 'server.crt'),
    key: join(dir, 'server.key'),
    ca: join(dir, 'trusted.crt'),
  };
  copyFileSync(pair.cert, files.cert);
  copyFileSync(pair.key, files.key);
  copyFileSync(ca.cert, files.ca);
  const log = new RecordingLog();
  const listenArgs = ['-listen-client-urls', 'https://127.0.0.1:0'];
  const tlsArgs = ['-cert-file', files.cert, '-key-file', files.key, '-trusted-ca-file', files.ca];
  const allArgs = [...singleMemberArgs(join(dir, 'data')), ...listenArgs, ...tlsArgs, ...args];
  const started = await startFromArgs(allArgs, log);
  return {
    url: started.clientUrls[0]!,
    ca: ca,
    files,
    dir,
    log,
    async [Symbol.asyncDispose]() {
      await started.stop({ graceMs: 0 });
      await directory[Symbol.asyncDispose]();
    },
  };
}

/** Shares one member among the tests of a block, which must not change it. */
function sharedTlsMember(args: readonly string[] = []): () => TlsMember {
  let member: TlsMember | undefined;
  beforeAll(async () => {
    member = await startTlsMember(args);
  });
  afterAll(() => member?.[Symbol.asyncDispose]());
  return () => member!;
}

const versionRequest = 'GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n';

/** Returns the response's status line, 'closed' if nothing was received, or the TLS error code. */
function requestVersion(
  url: string,
  options: ConnectionOptions,
  onSession: (session: Buffer | undefined) => void = () => undefined,
): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port: Number(new URL(url).port), ...options });
    let text = '';
    socket.on('session', onSession);
    socket.on('secureConnect', () => {
      onSession(socket.getSession());
      socket.write(versionRequest);
    });
    socket.on('data', (data: Buffer) => (text += data.toString('latin1')));
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    socket.on('close', () => resolve(text.split('\r\n')[0]! || 'closed'));
  });
}

function clientCertOptions(pair: CertFiles): ConnectionOptions {
  return { cert: readFileSync(pair.cert), key: readFileSync(pair.key) };
}

function trustOptions(ca: TestAuthority): ConnectionOptions {
  return { ca: readFileSync(ca.cert) };
}

function fetchCertificate(url: string): Promise<PeerCertificate> {
  return new Promise((resolve, reject) => {
    const port = Number(new URL(url).port);
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false }, () => {
      resolve(socket.getPeerCertificate());
      socket.destroy();
    });
    socket.on('error', reject);
  });
}

const rejectionPattern = /^(closed|ECONNRESET|ERR_SSL_.*)$/;

describe('https on the client port', () => {
  const getMember = sharedTlsMember();

  it('serves a client that trusts the CA, without a client certificate', async () => {
    const member = getMember();

    const trusted = await requestVersion(member.url, trustOptions(member.ca));
    const untrusting = await requestVersion(member.url, {});

    expect(trusted).toBe('HTTP/1.1 200 OK');
    expect(untrusting).toBe('UNABLE_TO_VERIFY_LEAF_SIGNATURE');
    expect(member.url).toMatch(/^https:\/\/127\.0\.0\.1:\d+$/);
  });

  it('rejects TLS 1.1 and accepts 1.2', async () => {
    const member = getMember();
    const legacyTls = {
      minVersion: 'TLSv1',
      maxVersion: 'TLSv1.1',
      ciphers: 'ALL@SECLEVEL=0',
    } as const;

    const rejected = await requestVersion(member.url, { ...trustOptions(member.ca), ...legacyTls });
    const accepted = await requestVersion(member.url, {
      ...trustOptions(member.ca),
      maxVersion: 'TLSv1.2',
    });

    expect(rejected).toBe('ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION');
    expect(accepted).toBe('HTTP/1.1 200 OK');
  });

  it('closes a plain HTTP connection and keeps serving', async () => {
    // Start a new member, because the shared one may suppress the warning: it logs at most one per
    // second.
    await using member = await startTlsMember();
    const port = Number(new URL(member.url).port);

    const received = await new Promise<string>((resolve) => {
      let text = '';
      const socket = tcpConnect({ host: '127.0.0.1', port }, () => socket.write(versionRequest));
      socket.on('data', (data: Buffer) => (text += data.toString('latin1')));
      socket.on('error', () => undefined);
      socket.on('close', () => resolve(text));
    });
    const next = await requestVersion(member.url, trustOptions(member.ca));

    expect(received).not.toContain('HTTP');
    expect(received.length).toBeLessThan(8);
    expect(next).toBe('HTTP/1.1 200 OK');
    expect(member.log.lines).toContainEqual({
      level: 'warn',
      message: 'rejected connection',
      fields: {
        remote: '127.0.0.1',
        error: expect.stringContaining('http request') as string,
      },
    });
  });

  it('shuts down without waiting for an unfinished TLS handshake', async () => {
    const member = await startTlsMember([
      '-listen-client-urls',
      'https://127.0.0.1:0,http://127.0.0.1:0',
    ]);
    const port = Number(new URL(member.url).port);
    const idle = tcpConnect({ host: '127.0.0.1', port });
    await new Promise((resolve) => idle.once('connect', resolve));
    const closed = new Promise((resolve) => idle.once('close', resolve));
    idle.on('error', () => undefined);
    const startedAt = systemClock.now();

    await member[Symbol.asyncDispose]();
    await closed;

    expect(systemClock.now() - startedAt).toBeLessThan(8_000);
  });
});

describe('-client-cert-auth', () => {
  const getMember = sharedTlsMember(['-client-cert-auth']);
  const cases: readonly (readonly [
    string,
    string | RegExp,
    (ca: TestAuthority, other: TestAuthority) => CertFiles | undefined,
  ])[] = [
    ['from the CA', 'HTTP/1.1 200 OK', (ca) => ca.issue('good')],
    [
      'from the CA, for clients only',
      'HTTP/1.1 200 OK',
      (ca) => ca.issue('c', { usage: 'clientAuth' }),
    ],
    ['from the CA, without names', 'HTTP/1.1 200 OK', (ca) => ca.issue('c', { san: '' })],
    ['that is missing', rejectionPattern, () => undefined],
    ['from another CA', rejectionPattern, (_ca, other) => other.issue('c')],
    ['that has expired', rejectionPattern, (ca) => ca.issue('c', { days: -1 })],
    ['for servers only', rejectionPattern, (ca) => ca.issue('c', { usage: 'serverAuth' })],
    ['that is self-signed', rejectionPattern, (_ca, other) => other],
  ];

  it.each(cases)('responds to a certificate %s with %s', async (_label, expected, issue) => {
    const member = getMember();
    const pair = issue(member.ca, otherCa);
    const certOptions = pair === undefined ? {} : clientCertOptions(pair);

    const withTls13 = await requestVersion(member.url, {
      ...trustOptions(member.ca),
      ...certOptions,
    });
    const withTls12 = await requestVersion(member.url, {
      ...trustOptions(member.ca),
      ...certOptions,
      maxVersion: 'TLSv1.2',
    });

    expect(withTls13).toMatch(expected);
    expect(withTls12).toMatch(expected);
  });

  it("uses the certificate's common name as the user name", async () => {
    await using member = await startTlsMember(['-client-cert-auth']);
    const optionsAs = (name: string) => ({
      ...trustOptions(member.ca),
      ...clientCertOptions(member.ca.issue(name)),
    });
    const send = (method: string, path: string, tlsOptions: ConnectionOptions, body = '') =>
      new Promise<number | undefined>((resolve, reject) => {
        const options = {
          ...tlsOptions,
          method,
          agent: false,
          headers: { 'Content-Length': body.length },
        };
        const outgoing = request(member.url + path, options, (response) => {
          response.resume();
          resolve(response.statusCode);
        });
        outgoing.on('error', reject);
        outgoing.end(body);
      });
    const [root, bob] = [optionsAs('root'), optionsAs('bob')];
    const hasClusterVersion = (): true | undefined =>
      member.log.lines.some(({ message }) => message.startsWith('set the initial cluster')) ||
      undefined;
    const description = 'the cluster version, which auth requires';
    await poll(hasClusterVersion, { what: description, timeoutMs: 15_000, clock: systemClock });
    const setupStatuses = [
      await send('PUT', '/v2/auth/users/root', root, '{"user":"root","password":"r"}'),
      await send('PUT', '/v2/auth/enable', root),
    ];

    const readStatuses = [
      await send('GET', '/v2/auth/users', root),
      await send('GET', '/v2/auth/users', bob),
    ];

    expect([setupStatuses, readStatuses]).toEqual([
      [201, 200],
      [200, 401],
    ]);
  });

  it.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'cannot be bypassed by resuming an earlier session (%s)',
    async (version) => {
      const member = getMember();
      const trusting = { ...trustOptions(member.ca), maxVersion: version };
      const withValidCert = { ...trusting, ...clientCertOptions(member.ca.issue('good')) };
      const sessions: Buffer[] = [];
      const collectSession = (session: Buffer | undefined): void => {
        if (session !== undefined) sessions.push(session);
      };
      const first = await requestVersion(member.url, withValidCert, collectSession);

      const responses: string[] = [];
      for (const session of sessions) {
        responses.push(await requestVersion(member.url, { ...trusting, session }));
      }

      expect(first).toBe('HTTP/1.1 200 OK');
      expect(sessions).not.toHaveLength(0);
      expect(responses.filter((response) => response.startsWith('HTTP'))).toEqual([]);
    },
  );

  it('is implied by the deprecated -ca-file', async () => {
    await using member = await startTlsMember(['-trusted-ca-file', '', '-ca-file', otherCa.cert]);

    const withoutCert = await requestVersion(member.url, trustOptions(member.ca));
    const withCert = await requestVersion(member.url, {
      ...trustOptions(member.ca),
      ...clientCertOptions(otherCa.issue('good')),
    });

    expect(withoutCert).toMatch(rejectionPattern);
    expect(withCert).toBe('HTTP/1.1 200 OK');
  });
});

describe('changed certificate files', () => {
  it('are reloaded once valid, and the old certificate is used until then', async () => {
    await using member = await startTlsMember();
    const renewed = member.ca.issue('renewed');

    writeFileSync(member.files.cert, readFileSync(renewed.cert));
    const errorLine = await poll(() => member.log.lines.find(({ level }) => level === 'error'), {
      what: 'the error about the mismatched key',
      timeoutMs: 20_000,
      clock: systemClock,
    });
    const during = await fetchCertificate(member.url);
    writeFileSync(member.files.key, readFileSync(renewed.key));
    const after = await poll(
      async () => {
        const certificate = await fetchCertificate(member.url);
        return certificate.subject.CN === 'renewed' ? certificate : undefined;
      },
      { what: 'the renewed certificate', timeoutMs: 20_000, clock: systemClock },
    );

    expect(errorLine.message).toBe(
      'the changed certificate files cannot be used; keeping the previous certificates',
    );
    expect(errorLine.fields['error']).toContain('key values mismatch');
    expect(during.subject.CN).toBe('server');
    expect(after.subject.CN).toBe('renewed');
  });

  it('make the member reject clients of a CA that was removed', async () => {
    await using member = await startTlsMember(['-client-cert-auth']);
    const newCa = otherCa;
    const [oldPair, newPair] = [member.ca.issue('old'), newCa.issue('fresh')];
    const before = await requestVersion(member.url, {
      ...trustOptions(member.ca),
      ...clientCertOptions(oldPair),
    });

    writeFileSync(member.files.ca, readFileSync(newCa.cert));
    const accepted = await poll(
      async () => {
        const response = await requestVersion(member.url, {
          ...trustOptions(member.ca),
          ...clientCertOptions(newPair),
        });
        return response.startsWith('HTTP') ? response : undefined;
      },
      { what: 'trust in the new CA', timeoutMs: 20_000, clock: systemClock },
    );
    const rejected = await requestVersion(member.url, {
      ...trustOptions(member.ca),
      ...clientCertOptions(oldPair),
    });

    expect(before).toBe('HTTP/1.1 200 OK');
    expect(accepted).toBe('HTTP/1.1 200 OK');
    expect(rejected).toMatch(rejectionPattern);
  });
});
