// Generates valid and invalid certificates for tests, using openssl in a directory that the test
// provides.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

export const hasOpenssl = detectOpenssl();

function detectOpenssl(): boolean {
  if (spawnSync('openssl', ['version']).status === 0) return true;
  console.log('openssl is not installed: TLS is not tested');
  return false;
}

export type CertFiles = { readonly cert: string; readonly key: string };

export type TestAuthority = CertFiles & {
  /** Issues a certificate signed by this CA. The same name and options return the same files. */
  issue(name: string, options?: IssueOptions): CertFiles;
};

export type IssueOptions = {
  /** The subjectAltName in openssl's syntax, or '' for none. */
  readonly san?: string;
  /** The extendedKeyUsage in openssl's syntax. Defaults to both server and client authentication. */
  readonly usage?: string;
  readonly days?: number;
  /** The subject's organizations, which Kubernetes treats as the user's groups. */
  readonly groups?: readonly string[];
  /** The signature digest. Defaults to SHA-256. */
  readonly digest?: 'sha1';
};

const newKeyArgs = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];

/** Creates a CA that is self-signed with `digest`. Its files are `name`.crt and `name`.key. */
export function createTestAuthority(dir: string, name = 'ca', digest = 'sha256'): TestAuthority {
  const path = (file: string): string => join(dir, file);
  const cert = path(`${name}.crt`);
  const key = path(`${name}.key`);
  const subject = ['-subj', `/CN=${name}`, `-${digest}`];
  openssl(['req', '-x509', ...newKeyArgs, ...subject, '-keyout', key, '-out', cert]);
  const issued = new Map<string, string>();
  return {
    cert,
    key,
    issue(leaf, options = {}) {
      const { san = 'IP:127.0.0.1,DNS:localhost', usage, days = 2, digest, groups = [] } = options;
      const files = { cert: path(`${leaf}.crt`), key: path(`${leaf}.key`) };
      const cacheKey = JSON.stringify(options);
      if (issued.get(leaf) === cacheKey) return files;
      const extensions = [
        ...(san === '' ? [] : ['-addext', `subjectAltName=${san}`]),
        '-addext',
        `extendedKeyUsage=${usage ?? 'serverAuth,clientAuth'}`,
      ];
      const csrFile = path(`${leaf}.csr`);
      const subject = ['-subj', [`/CN=${leaf}`, ...groups.map((group) => `/O=${group}`)].join('')];
      openssl([
        'req',
        ...newKeyArgs,
        ...subject,
        ...extensions,
        '-keyout',
        files.key,
        '-out',
        csrFile,
      ]);
      openssl([
        'x509',
        '-req',
        '-in',
        csrFile,
        '-CA',
        cert,
        '-CAkey',
        key,
        '-CAcreateserial',
        ...(digest === undefined ? [] : [`-${digest}`]),
        '-days',
        String(days),
        '-copy_extensions',
        'copyall',
        '-out',
        files.cert,
      ]);
      issued.set(leaf, cacheKey);
      return files;
    },
  };
}

function openssl(args: readonly string[]): void {
  const result = spawnSync('openssl', args, { encoding: 'utf8' });
  if (result.status !== 0) throw new Error(`openssl ${args.join(' ')}: ${result.stderr}`);
}
