// Creates a private CA, and issues server and client certificates with it.
import { buildCertificate, createIdentity, exportPrivateKey } from './x509.js';

export type Certificate = { readonly cert: string; readonly key: string };

/**
 * Creates a CA, a server certificate for `hosts`, and a function that issues client certificates.
 * All are valid from one day before `now` until `days` after it, ten years by default.
 */
export function issueCertificates(options: {
  readonly authorityName: string;
  readonly hosts: readonly string[];
  /** Epoch milliseconds. */
  readonly now: number;
  readonly days?: number | undefined;
}): {
  /** The CA's certificate, in PEM format. */
  readonly authority: string;
  readonly server: Certificate;
  readonly issueClient: (name: string) => Certificate;
} {
  const { authorityName, hosts, now, days = 3650 } = options;
  const issuer = createIdentity(authorityName);
  const issue = (name: string, names: readonly string[]): Certificate => {
    const subject = createIdentity(name);
    const purposes = [names.length > 0 ? 'serverAuth' : 'clientAuth'] as const;
    const cert = buildCertificate({ subject, issuer, now, days, hosts: names, purposes });
    return { cert, key: exportPrivateKey(subject) };
  };
  return {
    authority: buildCertificate({ subject: issuer, issuer, now, days }),
    server: issue(hosts[0] ?? '', hosts),
    issueClient: (name) => issue(name, []),
  };
}
