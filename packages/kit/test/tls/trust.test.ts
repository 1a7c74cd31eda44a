// Tests how SSL_CERT_FILE and SSL_CERT_DIR select the trusted certificates. The certificates are
// fakes, because nothing here parses them.
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { trustedCertificates } from '../../src/tls/trust.js';
import { reportNotTested } from '../../src/testing/not-tested.js';

const fakeCert = (name: string): string =>
  `-----BEGIN CERTIFICATE-----\n${name}\n-----END CERTIFICATE-----\n`;
const systemBundle = '/etc/ssl/certs/ca-certificates.crt';
const hasBundle = existsSync(systemBundle);
if (!hasBundle) reportNotTested(`trust: no ${systemBundle}, so its tests are skipped`);

function createDirWith(files: Readonly<Record<string, string>>): string {
  const path = mkdtempSync(join(tmpdir(), 'corral-trust-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(path, name), text);
  return path;
}

/** Returns the trusted certificates other than the system's bundle (one long text) and Node's built-in list. */
function extraCerts(environment: Readonly<Record<string, string>>): string[] {
  const roots = new Set(rootCertificates);
  const certs = trustedCertificates(environment).filter((text) => !roots.has(text));
  return certs.filter((text) => text.length < 1_000);
}

function trustsSystemBundle(environment: Readonly<Record<string, string>>): boolean {
  return trustedCertificates(environment).some((text) => text.length > 50_000);
}

describe('trustedCertificates', () => {
  it('reads SSL_CERT_FILE', () => {
    const dir = createDirWith({ 'ca.pem': fakeCert('one') });

    expect(extraCerts({ SSL_CERT_FILE: join(dir, 'ca.pem') })).toEqual([fakeCert('one')]);
  });

  it('reads only the certificate files in the SSL_CERT_DIR directories', () => {
    const first = createDirWith({ 'a.pem': fakeCert('a'), 'key.pem': 'PRIVATE KEY' });
    const second = createDirWith({ b: fakeCert('b') });
    mkdirSync(join(second, 'folder'));

    const certs = extraCerts({ SSL_CERT_DIR: `${first}:${second}:/does/not/exist` });

    expect(certs.sort()).toEqual([fakeCert('a'), fakeCert('b')]);
  });

  it('ignores missing files and empty variables', () => {
    expect(extraCerts({ SSL_CERT_FILE: '/does/not/exist', SSL_CERT_DIR: '' })).toEqual([]);
    expect(extraCerts({ SSL_CERT_FILE: '' })).toEqual([]);
  });

  it("falls back to Node's built-in list, so that TLS works in a bare container", () => {
    const certs = trustedCertificates({ SSL_CERT_FILE: '/none', SSL_CERT_DIR: '/none' });

    expect(certs).toEqual([...rootCertificates]);
  });
});

describe.runIf(hasBundle)("the system's CA bundle", () => {
  it('is trusted unless both variables are set, as in Go', () => {
    const dir = createDirWith({ 'ca.pem': fakeCert('one') });
    const file = join(dir, 'ca.pem');

    expect(trustsSystemBundle({})).toBe(true);
    expect(trustsSystemBundle({ SSL_CERT_FILE: file })).toBe(true);
    expect(trustsSystemBundle({ SSL_CERT_DIR: dir })).toBe(true);
    expect(trustsSystemBundle({ SSL_CERT_FILE: file, SSL_CERT_DIR: dir })).toBe(false);
  });

  it("is included only once, and replaces Node's built-in list", () => {
    const certs = trustedCertificates({ SSL_CERT_FILE: systemBundle });

    expect(certs).toEqual(trustedCertificates({}));
    expect(certs).toHaveLength(1);
  });
});
