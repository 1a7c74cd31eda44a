// Tests details of the encoding that Node accepts either way, but other TLS libraries do not.
import { X509Certificate } from 'node:crypto';
import { expect, it } from 'vitest';
import { buildCertificate, createIdentity } from '../../src/tls/x509.js';

it('encodes dates before 2050 as UTCTime, and later ones as GeneralizedTime', () => {
  const subject = createIdentity('ca');
  const now = Date.parse('2049-12-31T12:00:00Z');

  const { raw } = new X509Certificate(buildCertificate({ subject, issuer: subject, now, days: 1 }));

  expect(raw.toString('latin1')).toContain('\x17\x0d491230120000Z\x18\x0f20500101120000Z');
});
