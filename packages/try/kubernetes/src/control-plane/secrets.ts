// The certificates, tokens and keys of one control plane, and the files that contain them.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { issueCertificates, systemClock } from '@corral/kit';
import type { Certificate } from '@corral/kit';
import { frontProxyFlags } from '@corral/fault-proxy/kubernetes';

/** All users are administrators. Their names serve only to show who sent a request in the audit log. */
const users = ['admin', 'operator', 'test'] as const;
type User = (typeof users)[number];

export class Secrets {
  readonly #dir: string;
  readonly #tokens = new Map(users.map((user) => [user, randomUUID()]));
  /** The CA's certificate, in PEM format. */
  readonly ca: string;
  readonly caFile: string;
  readonly server: Certificate;
  /** The client certificate that the fault proxy presents to the API server, which trusts it as a "front proxy". */
  readonly front: Certificate;
  /** The flags that make an API server use these certificates and trust the fault proxy. */
  readonly servingFlags: Readonly<Record<string, string>>;

  constructor(dir: string) {
    this.#dir = dir;
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    const { authority, server, issueClient } = issueCertificates({
      authorityName: 'corral',
      hosts: ['127.0.0.1', 'localhost'],
      now: systemClock.wallTime(),
    });
    this.ca = authority;
    this.caFile = this.write('ca.crt', authority);
    this.server = server;
    this.front = issueClient('witness');
    this.servingFlags = {
      'bind-address': '127.0.0.1',
      'tls-cert-file': this.write('server.crt', server.cert),
      'tls-private-key-file': this.write('server.key', server.key),
      ...frontProxyFlags(this.caFile),
    };
  }

  tokenOf(user: User): string {
    return this.#tokens.get(user) ?? '';
  }

  writeTokens(): string {
    const lines = users.map((user) => `${this.tokenOf(user)},${user},${user},system:masters\n`);
    return this.write('tokens.csv', lines.join(''));
  }

  /** Writes the key that signs service account tokens, and returns its path. */
  writeAccountsKey(): string {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    return this.write('accounts.key', privateKey.export({ type: 'pkcs1', format: 'pem' }));
  }

  /**
   * Writes a kubeconfig file for `user`, and returns its path. The file is JSON, which is valid YAML and can be
   * parsed without a YAML library.
   */
  writeKubeconfig(user: User, url: string): string {
    const authority = Buffer.from(this.ca).toString('base64');
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [
        { name: 'corral', cluster: { server: url, 'certificate-authority-data': authority } },
      ],
      users: [{ name: user, user: { token: this.tokenOf(user) } }],
      contexts: [{ name: 'corral', context: { cluster: 'corral', user, namespace: 'default' } }],
      'current-context': 'corral',
    };
    return this.write(`${user}.kubeconfig`, JSON.stringify(config, null, 2));
  }

  /** Writes a file that only the current user can read, and returns its path. */
  write(name: string, text: string): string {
    const file = join(this.#dir, name);
    writeFileSync(file, text, { mode: 0o600 });
    return file;
  }
}
