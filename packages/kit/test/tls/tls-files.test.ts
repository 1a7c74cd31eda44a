// Tests which certificate files `TlsFiles` accepts, and its error messages. TLS connections are
// tested in the packages that use it.
import { createPrivateKey } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer } from 'node:tls';
import {
  chmodSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { TlsFiles, TlsFilesError, legacyCipherOptions, tlsReloadMs } from '@corral/kit';
import type { TlsFileNames } from '@corral/kit';
import { ManualClock, RecordingLog, createTestAuthority } from '@corral/kit/testing';

const dir = mkdtempSync(join(tmpdir(), 'corral-tls-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const read = (path: string): string => readFileSync(path, 'utf8');

function writeFixture(name: string, text: string | Buffer): string {
  const path = join(dir, name);
  writeFileSync(path, text);
  return path;
}

function openTlsFiles(
  names: Partial<TlsFileNames>,
  clock = new ManualClock(),
): TlsFiles & Disposable {
  const defaults = { certFile: undefined, keyFile: undefined, caFiles: [], clientCertAuth: false };
  const logger = log;
  const files = new TlsFiles({ names: { ...defaults, ...names }, roots: () => [], clock, logger });
  return Object.assign(files, { [Symbol.dispose]: () => files.close() });
}

const log = new RecordingLog();

function tryOpen(names: Partial<TlsFileNames>): string {
  try {
    openTlsFiles(names).close();
    return 'accepted';
  } catch (error) {
    return error instanceof TlsFilesError ? `${error.code} ${error.message}` : String(error);
  }
}

describe('TlsFiles', () => {
  const ca = createTestAuthority(dir);
  const pair = ca.issue('one');
  const otherPair = ca.issue('two');
  const privateKey = createPrivateKey(read(pair.key));
  const encryption = { cipher: 'aes-128-cbc', passphrase: 'x' };
  const encryptedKey = privateKey.export({ type: 'pkcs8', format: 'pem', ...encryption });
  const derKey = privateKey.export({ type: 'pkcs8', format: 'der' });
  const corruptCert = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';

  it.each([
    [
      'a missing file',
      { caFiles: [join(dir, 'none')] },
      `open ${join(dir, 'none')}: no such file or directory`,
    ],
    [
      'an oversized file',
      { caFiles: [writeFixture('large', read(ca.cert).padEnd(16 * 2 ** 20 + 1))] },
      `open ${join(dir, 'large')}: larger than the limit of 16 MiB`,
    ],
    ['a directory', { caFiles: [dir] }, `open ${dir}: EISDIR`],
    [
      'an empty file',
      { caFiles: [writeFixture('empty', '')] },
      `${join(dir, 'empty')}: no PEM certificate found`,
    ],
    ['a key instead of a CA', { caFiles: [ca.key] }, `${ca.key}: no PEM certificate found`],
    [
      'a corrupt certificate',
      { caFiles: [writeFixture('broken', corruptCert)] },
      `cannot use the certificates in ${join(dir, 'broken')}`,
    ],
    [
      'a certificate and key from different pairs',
      { certFile: pair.cert, keyFile: otherPair.key },
      'key values mismatch',
    ],
    [
      'swapped certificate and key files',
      { certFile: pair.key, keyFile: pair.cert },
      'no PEM certificate found',
    ],
    [
      'a chain in the wrong order',
      { certFile: writeFixture('order', read(ca.cert) + read(pair.cert)), keyFile: pair.key },
      'the certificate for this key is not the first one in its file. Move it to the top',
    ],
    [
      'an encrypted key',
      { certFile: pair.cert, keyFile: writeFixture('encrypted', encryptedKey) },
      'the key is encrypted. Remove its password with: openssl pkey -in OLD -out NEW',
    ],
    [
      'a DER key',
      { certFile: pair.cert, keyFile: writeFixture('der', derKey) },
      'no PEM private key found',
    ],
  ] as const)('rejects %s with E_TLS_FILES', (_label, names, message) => {
    const outcome = tryOpen(names);

    expect(outcome).toMatch(/^E_TLS_FILES /);
    expect(outcome).toContain(message);
  });

  it.each([
    ['with a byte-order mark', (text: string) => Buffer.from(`\uFEFF${text}`)],
    ['in UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['with Windows line endings', (text: string) => text.replaceAll('\n', '\r\n')],
    ['with classic Mac line endings', (text: string) => text.replaceAll('\n', '\r')],
  ])('accepts files saved %s', (label, encode) => {
    const saveCopy = (source: string, suffix: string): string =>
      writeFixture(`${label} ${suffix}`, encode(read(source)));
    const [certFile, keyFile] = [saveCopy(pair.cert, 'cert'), saveCopy(pair.key, 'key')];

    const outcome = tryOpen({ certFile, keyFile, caFiles: [saveCopy(ca.cert, 'ca')] });

    expect(outcome).toBe('accepted');
  });

  it('serves with a SHA-1 certificate, and logs a warning', async () => {
    const { cert, key } = ca.issue('old', { digest: 'sha1' });
    const before = log.lines.length;
    using files = openTlsFiles({ certFile: cert, keyFile: key, caFiles: [ca.cert] });
    const server = createServer(files.serverOptions(), (socket) => socket.end('served'));
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;

    const socket = connect({ port, host: '127.0.0.1', secureContext: files.dialContext() });
    const [data] = (await once(socket, 'data')) as [Buffer];
    socket.destroy();
    server.close();

    expect(data.toString()).toBe('served');
    expect(log.lines.slice(before).map(({ message }) => message)).toContain(
      'certificates are signed with SHA-1, which newer programs reject',
    );
  });

  it('neither lowers the security level nor warns for a root CA signed with SHA-1', () => {
    const sha1Ca = createTestAuthority(dir, 'old-ca', 'sha1');
    const before = log.lines.length;

    openTlsFiles({ caFiles: [sha1Ca.cert] }).close();

    expect(legacyCipherOptions([read(sha1Ca.cert), corruptCert])).toEqual({});
    expect(log.lines.slice(before)).toEqual([]);
  });

  it('does not lower the security level for an MD5 certificate', () => {
    // An RSA certificate that a CA signed with MD5.
    const md5Cert = `-----BEGIN CERTIFICATE-----
MIIB+jCCAWOgAwIBAgIUQQ3MohCAL6n/F+XBj/G9XiDS1zEwDQYJKoZIhvcNAQEE
BQAwDzENMAsGA1UEAwwEcm9vdDAeFw0yNjEyMjkwNTQyNTJaFw0yNzAxMjgwNTQy
NTJaMA8xDTALBgNVBAMMBGxlYWYwgZ8wDQYJKoZIhvcNAQEBBQADgY0AMIGJAoGB
ANXayeAGJTkjsZmb2ox4GpTxt+37eyYniv7CzOIsfhL4/kcH17JJ6GWU3MlGltqB
nQ4zSr7UkSyQuf7bJ2rkSkoI/gM0OKx/0IxJpgaxfgQ4YYI2XIYp0k/D0792Uy2W
M+FboddCvxz/53igR/RBo4FlG5S2IaczNCIpdMS5WmqDAgMBAAGjUzBRMB0GA1Ud
DgQWBBSpyQw/nqWpdbw8V2uC6XreqzCuszAfBgNVHSMEGDAWgBSpyQw/nqWpdbw8
V2uC6XreqzCuszAPBgNVHRMBAf8EBTADAQH/MA0GCSqGSIb3DQEBBAUAA4GBAANu
4wAWQAhEkG2oH/qWbns02CzMUOObSxuKSn/gZzuwkxiQOSac+1lV6brPQqTbfhAX
cBfgc6pyNGdsqlpD9ajp2n/waDMC41u04cUroVbUUp+qQ4VHgO3Z9JVqDH1t0XHC
rXTgQRmJg0sRGJGaMKvI2yc9ia3Q6Qn1K0iOK0Ew
-----END CERTIFICATE-----`;

    expect(legacyCipherOptions([md5Cert])).toEqual({});
  });

  it('warns about an expired certificate', () => {
    const clock = new ManualClock({ wallTime: Date.now() + 3 * 24 * 3_600_000 });
    openTlsFiles({ certFile: pair.cert, keyFile: pair.key }, clock).close();

    expect(log.lines.at(-1)?.message).toBe('the certificate has expired; clients will reject it');
  });

  it('reloads a file that was replaced by a rename, but not an unchanged file', async () => {
    const clock = new ManualClock();
    const caFile = writeFixture('served.crt', 'x');
    renameSync(ca.issue('first').cert, caFile);
    using files = openTlsFiles({ caFiles: [caFile] }, clock);
    const before = files.dialContext();
    await clock.advance(tlsReloadMs);
    const unchanged = files.dialContext();

    renameSync(ca.issue('second').cert, caFile);
    await clock.advance(tlsReloadMs);

    expect(unchanged).toBe(before);
    expect(files.dialContext()).not.toBe(before);
    expect(log.lines.at(-1)?.message).toBe('reloaded the changed certificate files');
  });

  it('accepts a key that other users can read, with a warning', () => {
    const keyFile = writeFixture('open.key', readFileSync(pair.key, 'utf8'));
    const before = log.lines.length;
    chmodSync(keyFile, 0o640);
    openTlsFiles({ certFile: pair.cert, keyFile }).close();
    chmodSync(keyFile, 0o600);
    openTlsFiles({ certFile: pair.cert, keyFile }).close();

    expect(log.lines.slice(before)).toEqual([
      {
        level: 'warn',
        message: 'the private key is accessible to other users; mode 0600 is recommended',
        fields: { file: keyFile, mode: '640' },
      },
    ]);
  });

  it.each([
    ['is deleted', () => undefined],
    // The symlink loop makes even `stat` fail, with ELOOP.
    ['becomes unreadable', (path: string) => symlinkSync(path, path)],
  ])('logs one error and keeps the old contents when a file %s', async (label, afterRemove) => {
    const clock = new ManualClock();
    const caFile = ca.issue(label).cert;
    using files = openTlsFiles({ caFiles: [caFile] }, clock);
    const before = files.dialContext();
    const lineCount = log.lines.length;

    rmSync(caFile);
    afterRemove(caFile);
    await clock.advance(3 * tlsReloadMs);

    expect(files.dialContext()).toBe(before);
    expect(log.lines.slice(lineCount).map(({ level, message }) => [level, message])).toEqual([
      ['error', 'the changed certificate files cannot be used; keeping the previous certificates'],
    ]);
  });
});
