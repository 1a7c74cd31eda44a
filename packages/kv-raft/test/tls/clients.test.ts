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
import { RecordingLog, makeAuthority, opensslFound } from '@corral/kit/testing';
import type { Authority, Pair } from '@corral/kit/testing';
import { singleMemberWords, start, temporaryDirectory } from '../support/member.js';

// Each CA gets its own directory, because their certificates have the same file names.
const [folderOfCa, folderOfOther] = [await temporaryDirectory(), await temporaryDirectory()];
afterAll(async () => {
  await folderOfCa[Symbol.asyncDispose]();
  await folderOfOther[Symbol.asyncDispose]();
});
const ca = opensslFound ? makeAuthority(folderOfCa.path) : undefined;
const otherCa = opensslFound ? makeAuthority(folderOfOther.path) : undefined;

type Served = AsyncDisposable & {
  readonly url: string;
  readonly ca: Authority;
  /** The files that the member reads. */
  readonly files: Pair & { readonly ca: string };
  readonly folder: string;
  readonly log: RecordingLog;
};

/** Starts a single member that serves https. */
async function serve(words: readonly string[] = []): Promise<Served> {
  const directory = await temporaryDirectory();
  const folder = directory.path;
  const pair = ca!.issue('server');
  // Use copies, because tests overwrite these files.
  const files = {
    cert: join(folder, 'server.crt'),
    key: join(folder, 'server.key'),
    ca: join(folder, 'trusted.crt'),
  };
  copyFileSync(pair.cert, files.cert);
  copyFileSync(pair.key, files.key);
  copyFileSync(ca!.cert, files.ca);
  const log = new RecordingLog();
  const listen = ['-listen-client-urls', 'https://127.0.0.1:0'];
  const tls = ['-cert-file', files.cert, '-key-file', files.key, '-trusted-ca-file', files.ca];
  const all = [...singleMemberWords(join(folder, 'data')), ...listen, ...tls, ...words];
  const started = await start(all, log);
  return {
    url: started.clientUrls[0]!,
    ca: ca!,
    files,
    folder,
    log,
    async [Symbol.asyncDispose]() {
      await started.stop({ graceMs: 0 });
      await directory[Symbol.asyncDispose]();
    },
  };
}

/** Shares one member among the tests of a block, which must not change it. */
function serveAll(words: readonly string[] = []): () => Served {
  let served: Served | undefined;
  beforeAll(async () => {
    served = await serve(words);
  });
  afterAll(() => served?.[Symbol.asyncDispose]());
  return () => served!;
}

const question = 'GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n';

/** Returns the response's status line, 'closed' if nothing was received, or the TLS error code. */
function ask(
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
      socket.write(question);
    });
    socket.on('data', (data: Buffer) => (text += data.toString('latin1')));
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    socket.on('close', () => resolve(text.split('\r\n')[0]! || 'closed'));
  });
}

function show(pair: Pair): ConnectionOptions {
  return { cert: readFileSync(pair.cert), key: readFileSync(pair.key) };
}

function trust(ca: Authority): ConnectionOptions {
  return { ca: readFileSync(ca.cert) };
}

/** Returns the certificate that the server currently presents. */
function certificateOf(url: string): Promise<PeerCertificate> {
  return new Promise((resolve, reject) => {
    const port = Number(new URL(url).port);
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false }, () => {
      resolve(socket.getPeerCertificate());
      socket.destroy();
    });
    socket.on('error', reject);
  });
}

const nothing = /^(closed|ECONNRESET|ERR_SSL_.*)$/;

describe.runIf(opensslFound)('https on the client port', () => {
  const shared = serveAll();

  it('serves a client that trusts the CA, without a client certificate', async () => {
    const served = shared();

    const trusted = await ask(served.url, trust(served.ca));
    const stranger = await ask(served.url, {});

    expect(trusted).toBe('HTTP/1.1 200 OK');
    expect(stranger).toBe('UNABLE_TO_VERIFY_LEAF_SIGNATURE');
    expect(served.url).toMatch(/^https:\/\/127\.0\.0\.1:\d+$/);
  });

  it('rejects TLS 1.1 and accepts 1.2', async () => {
    const served = shared();
    const old = { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'ALL@SECLEVEL=0' } as const;

    const refused = await ask(served.url, { ...trust(served.ca), ...old });
    const taken = await ask(served.url, { ...trust(served.ca), maxVersion: 'TLSv1.2' });

    expect(refused).toBe('ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION');
    expect(taken).toBe('HTTP/1.1 200 OK');
  });

  it('closes a plain HTTP connection and keeps serving', async () => {
    // Use a separate member, because it logs at most one such warning per second.
    await using served = await serve();
    const port = Number(new URL(served.url).port);

    const got = await new Promise<string>((resolve) => {
      let text = '';
      const socket = tcpConnect({ host: '127.0.0.1', port }, () => socket.write(question));
      socket.on('data', (data: Buffer) => (text += data.toString('latin1')));
      socket.on('error', () => undefined);
      socket.on('close', () => resolve(text));
    });
    const next = await ask(served.url, trust(served.ca));

    expect(got).not.toContain('HTTP');
    expect(got.length).toBeLessThan(8);
    expect(next).toBe('HTTP/1.1 200 OK');
    expect(served.log.lines).toContainEqual({
      level: 'warn',
      message: 'rejected connection',
      fields: {
        remote: '127.0.0.1',
        error: expect.stringContaining('http request') as string,
      },
    });
  });

  it('works alongside http, and an unfinished handshake does not delay shutdown', async () => {
    const served = await serve(['-listen-client-urls', 'https://127.0.0.1:0,http://127.0.0.1:0']);
    const port = Number(new URL(served.url).port);
    const idle = tcpConnect({ host: '127.0.0.1', port });
    await new Promise((resolve) => idle.once('connect', resolve));
    const closed = new Promise((resolve) => idle.once('close', resolve));
    idle.on('error', () => undefined);
    const before = systemClock.now();

    await served[Symbol.asyncDispose]();
    await closed;

    expect(systemClock.now() - before).toBeLessThan(8_000);
  });
});

describe.runIf(opensslFound)('-client-cert-auth', () => {
  const shared = serveAll(['-client-cert-auth']);
  const matrix: readonly (readonly [
    string,
    string | RegExp,
    (ca: Authority, other: Authority) => Pair | undefined,
  ])[] = [
    ['from the CA', 'HTTP/1.1 200 OK', (ca) => ca.issue('good')],
    [
      'from the CA, for clients only',
      'HTTP/1.1 200 OK',
      (ca) => ca.issue('c', { usage: 'clientAuth' }),
    ],
    ['from the CA, without names', 'HTTP/1.1 200 OK', (ca) => ca.issue('c', { san: '' })],
    ['that is missing', nothing, () => undefined],
    ['from another CA', nothing, (_ca, other) => other.issue('c')],
    ['that has expired', nothing, (ca) => ca.issue('c', { days: -1 })],
    ['for servers only', nothing, (ca) => ca.issue('c', { usage: 'serverAuth' })],
    ['that is self-signed', nothing, (_ca, other) => other],
  ];

  it.each(matrix)('responds to a certificate %s with %s', async (_what, wanted, make) => {
    const served = shared();
    const pair = make(served.ca, otherCa!);
    const shown = pair === undefined ? {} : show(pair);

    const newest = await ask(served.url, { ...trust(served.ca), ...shown });
    const older = await ask(served.url, { ...trust(served.ca), ...shown, maxVersion: 'TLSv1.2' });

    expect(newest).toMatch(wanted);
    expect(older).toMatch(wanted);
  });

  it("uses the certificate's common name as the user name", async () => {
    await using served = await serve(['-client-cert-auth']);
    const as = (name: string) => ({ ...trust(served.ca), ...show(served.ca.issue(name)) });
    const send = (method: string, path: string, by: ConnectionOptions, body = '') =>
      new Promise<number | undefined>((resolve, reject) => {
        const options = { ...by, method, agent: false, headers: { 'Content-Length': body.length } };
        const sent = request(served.url + path, options, (answer) => {
          answer.resume();
          resolve(answer.statusCode);
        });
        sent.on('error', reject);
        sent.end(body);
      });
    const [root, bob] = [as('root'), as('bob')];
    const isDecided = (): true | undefined =>
      served.log.lines.some(({ message }) => message.startsWith('set the initial cluster')) ||
      undefined;
    const what = 'the cluster version, which auth requires';
    await poll(isDecided, { what, timeoutMs: 15_000, clock: systemClock });
    const made = [
      await send('PUT', '/v2/auth/users/root', root, '{"user":"root","password":"r"}'),
      await send('PUT', '/v2/auth/enable', root),
    ];

    const seen = [
      await send('GET', '/v2/auth/users', root),
      await send('GET', '/v2/auth/users', bob),
    ];

    expect([made, seen]).toEqual([
      [201, 200],
      [200, 401],
    ]);
  });

  it.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'cannot be bypassed by resuming an earlier session (%s)',
    async (version) => {
      const served = shared();
      const trusting = { ...trust(served.ca), maxVersion: version };
      const good = { ...trusting, ...show(served.ca.issue('good')) };
      const sessions: Buffer[] = [];
      const keep = (session: Buffer | undefined): void => {
        if (session !== undefined) sessions.push(session);
      };
      const first = await ask(served.url, good, keep);

      const answers: string[] = [];
      for (const session of sessions) {
        answers.push(await ask(served.url, { ...trusting, session }));
      }

      expect(first).toBe('HTTP/1.1 200 OK');
      expect(sessions).not.toHaveLength(0);
      expect(answers.filter((answer) => answer.startsWith('HTTP'))).toEqual([]);
    },
  );

  it('is implied by the deprecated -ca-file', async () => {
    await using served = await serve(['-trusted-ca-file', '', '-ca-file', otherCa!.cert]);

    const without = await ask(served.url, trust(served.ca));
    const withOne = await ask(served.url, { ...trust(served.ca), ...show(otherCa!.issue('good')) });

    expect(without).toMatch(nothing);
    expect(withOne).toBe('HTTP/1.1 200 OK');
  });
});

describe.runIf(opensslFound)('changed certificate files', () => {
  it('are reloaded, and an invalid change is logged while the old certificate stays in use', async () => {
    await using served = await serve();
    const renewed = served.ca.issue('renewed');

    writeFileSync(served.files.cert, readFileSync(renewed.cert));
    const halfway = await poll(() => served.log.lines.find(({ level }) => level === 'error'), {
      what: 'the error about the mismatched key',
      timeoutMs: 20_000,
      clock: systemClock,
    });
    const during = await certificateOf(served.url);
    writeFileSync(served.files.key, readFileSync(renewed.key));
    const after = await poll(
      async () => {
        const found = await certificateOf(served.url);
        return found.subject.CN === 'renewed' ? found : undefined;
      },
      { what: 'the renewed certificate', timeoutMs: 20_000, clock: systemClock },
    );

    expect(halfway.message).toBe(
      'the changed certificate files cannot be used; keeping the previous certificates',
    );
    expect(halfway.fields['error']).toContain('key values mismatch');
    expect(during.subject.CN).toBe('server');
    expect(after.subject.CN).toBe('renewed');
  });

  it('revoke the trust in a CA that was removed', async () => {
    await using served = await serve(['-client-cert-auth']);
    const next = otherCa!;
    const [old, fresh] = [served.ca.issue('old'), next.issue('fresh')];
    const before = await ask(served.url, { ...trust(served.ca), ...show(old) });

    writeFileSync(served.files.ca, readFileSync(next.cert));
    const taken = await poll(
      async () => {
        const answer = await ask(served.url, { ...trust(served.ca), ...show(fresh) });
        return answer.startsWith('HTTP') ? answer : undefined;
      },
      { what: 'trust in the new CA', timeoutMs: 20_000, clock: systemClock },
    );
    const refused = await ask(served.url, { ...trust(served.ca), ...show(old) });

    expect(before).toBe('HTTP/1.1 200 OK');
    expect(taken).toBe('HTTP/1.1 200 OK');
    expect(refused).toMatch(nothing);
  });
});
