// Generates valid and invalid certificates for tests, in a directory that the test provides.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../seams/clock.js';
import { buildCertificate, createIdentity, exportPrivateKey } from '../tls/x509.js';
import type { CertificateTemplate, KeyPurpose, SignatureDigest } from '../tls/x509.js';

export type CertFiles = { readonly cert: string; readonly key: string };

export type TestAuthority = CertFiles & {
  /** Issues a certificate signed by this CA. The same name and options return the same files. */
  issue(name: string, options?: IssueOptions): CertFiles;
};

export type IssueOptions = {
  /** The subject's alternative names, such as `IP:127.0.0.1,DNS:localhost`, or '' for none. */
  readonly san?: string;
  /** `serverAuth`, `clientAuth`, or both with a comma between them, which is the default. */
  readonly usage?: string;
  /** A negative number makes a certificate that has expired. */
  readonly days?: number;
  /** The subject's organizations, which Kubernetes treats as the user's groups. */
  readonly groups?: readonly string[];
  /** The signature digest. Defaults to SHA-256. */
  readonly digest?: 'sha1';
};

const bothPurposes = ['serverAuth', 'clientAuth'] as const;

/**
 * Creates a CA that is self-signed with `digest`, which is `sha256` or `sha1`. Its files are
 * `name`.crt and `name`.key, and can also be used as a self-signed TLS certificate.
 */
export function createTestAuthority(dir: string, name = 'ca', digest = 'sha256'): TestAuthority {
  const issuer = createIdentity(name);
  const save = (template: Omit<CertificateTemplate, 'issuer' | 'now'>): CertFiles => {
    const { cert, key } = toFiles(dir, template.subject.name);
    writeFileSync(cert, buildCertificate({ ...template, issuer, now: systemClock.wallTime() }));
    writeFileSync(key, exportPrivateKey(template.subject), { mode: 0o600 });
    return { cert, key };
  };
  const issued = new Map<string, string>();
  return {
    ...save({
      subject: issuer,
      days: 30,
      purposes: bothPurposes,
      digest: digest as SignatureDigest,
    }),
    issue(leaf, options = {}) {
      const { san = 'IP:127.0.0.1,DNS:localhost', usage } = options;
      const cacheKey = JSON.stringify(options);
      if (issued.get(leaf) === cacheKey) return toFiles(dir, leaf);
      issued.set(leaf, cacheKey);
      return save({
        subject: { ...createIdentity(leaf), organizations: options.groups ?? [] },
        days: options.days ?? 2,
        hosts: san === '' ? [] : san.split(',').map((entry) => entry.replace(/^ *(IP|DNS):/, '')),
        purposes: (usage?.split(',') as KeyPurpose[] | undefined) ?? bothPurposes,
        digest: options.digest ?? 'sha256',
      });
    },
  };
}

function toFiles(dir: string, name: string): CertFiles {
  return { cert: join(dir, `${name}.crt`), key: join(dir, `${name}.key`) };
}
