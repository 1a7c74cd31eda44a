// Reads and validates the TLS flags for client and peer traffic. Messages about URLs that conflict
// with these flags match etcd 2.3.8's (etcd 2.3 documentation, security.md; etcdmain/etcd.go).
import { parseGoBoolean } from '@corral/kit';
import type { TlsFileNames, TlsProtocolOptions } from '@corral/kit';
import { Refused } from './collect-flags.js';

type TlsSide = 'client' | 'peer';

/**
 * Reads the TLS flags for client or peer traffic. The deprecated `-ca-file` both adds a trusted CA
 * and requires client certificates.
 */
export function readTls(side: TlsSide, text: (flag: string) => string): TlsFileNames {
  const prefix = side === 'peer' ? 'peer-' : '';
  const optional = (flag: string): string | undefined => {
    const value = text(prefix + flag);
    return value === '' ? undefined : value;
  };
  const certFile = optional('cert-file');
  const keyFile = optional('key-file');
  if ((certFile === undefined) !== (keyFile === undefined)) {
    const fileNames = `key: ${keyFile ?? ''}, cert: ${certFile ?? ''}`;
    throw new Refused(
      1,
      `KeyFile and CertFile must both be present[${fileNames}]. Set both -${prefix}cert-file ` +
        `and -${prefix}key-file, or neither`,
    );
  }
  const legacyCaFile = optional('ca-file');
  const caFiles = [legacyCaFile, optional('trusted-ca-file')].filter((file) => file !== undefined);
  const isCertRequired = parseGoBoolean(text(`${prefix}client-cert-auth`)) === true;
  const clientCertAuth = isCertRequired || legacyCaFile !== undefined;
  return { certFile, keyFile, caFiles, clientCertAuth, protocol: readTlsProtocolOptions(text) };
}

/** As in Go, the TLS 1.3 cipher suites are enabled without being listed. */
const tls13Suites = [
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'TLS_AES_128_GCM_SHA256',
];
const tls12SuitePattern =
  /^TLS_(?:RSA|(ECDHE_(?:RSA|ECDSA)))_WITH_(?:AES_(128|256)_(?:(GCM)|CBC)_(SHA\d*)|(CHACHA20_POLY1305)(?:_SHA256)?)$/;

/**
 * Reads the TLS version and cipher flags, which apply to both client and peer traffic. Returns
 * undefined if none is set.
 */
function readTlsProtocolOptions(text: (flag: string) => string): TlsProtocolOptions | undefined {
  const [suites, minVersion, maxVersion] = [
    'cipher-suites',
    'tls-min-version',
    'tls-max-version',
  ].map(text);
  const toNodeVersion = (flagValue: string | undefined): 'TLSv1.2' | 'TLSv1.3' =>
    flagValue === 'TLS1.3' ? 'TLSv1.3' : 'TLSv1.2';
  const names = (suites ?? '').split(',').filter((name) => name !== '');
  if (names.length === 0 && !minVersion && !maxVersion) return undefined;
  if (minVersion === 'TLS1.3' && names.length > 0) {
    throw new Refused(1, 'cipher suites cannot be configured when only TLS1.3 is enabled');
  }
  if (minVersion === 'TLS1.3' && maxVersion === 'TLS1.2') {
    throw new Refused(1, `min version (${minVersion}) is greater than max version (${maxVersion})`);
  }
  const tls12Ciphers = names.filter((name) => !tls13Suites.includes(name)).map(toOpenSslName);
  return {
    minVersion: toNodeVersion(minVersion),
    ...(maxVersion ? { maxVersion: toNodeVersion(maxVersion) } : {}),
    ...(names.length === 0 ? {} : { ciphers: [...tls13Suites, ...tls12Ciphers].join(':') }),
  };
}

/** Converts TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 to ECDHE-RSA-AES128-GCM-SHA256. */
function toOpenSslName(name: string): string {
  const [match, keyExchange, bits, mode, hash, chacha] = tls12SuitePattern.exec(name) ?? [];
  if (match === undefined) {
    throw new Refused(1, `unexpected TLS cipher suite "${name}". Remove it from -cipher-suites`);
  }
  const cipher = bits === undefined ? [chacha] : [`AES${bits}`, mode, hash];
  const parts = [keyExchange, ...cipher].filter((part) => part !== undefined);
  return parts.join('-').replaceAll('_', '-');
}

/**
 * Checks that -cipher-suites includes one of the suites that HTTP/2 requires. An empty list passes,
 * because the default suites include them, as in Go.
 */
export function checkHttp2CipherSuites(text: string): void {
  const required = ['RSA', 'ECDSA'].map((key) => `TLS_ECDHE_${key}_WITH_AES_128_GCM_SHA256`);
  const names = text.split(',').filter((name) => name !== '');
  if (names.length === 0 || names.some((name) => required.includes(name))) return;
  throw new Refused(
    1,
    `-cipher-suites is missing an HTTP/2-required AES_128_GCM_SHA256 cipher: add ${required.join(' or ')}`,
  );
}

/**
 * Rejects an https metrics URL if no certificate is configured. Metrics are served with the same
 * certificate as client traffic.
 */
export function checkMetricsUrls(
  urls: readonly string[],
  { certFile }: TlsFileNames,
  isAutoTls: boolean,
): void {
  const httpsUrl = urls.find((url) => url.startsWith('https:'));
  if (httpsUrl === undefined || certFile !== undefined || isAutoTls) return;
  throw new Refused(
    1,
    `client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url ${httpsUrl}`,
  );
}

/**
 * Returns a warning if client certificates are required but no CA file is given. Any certificate
 * from a public CA would then be accepted.
 */
export function publicCaWarnings(side: TlsSide, files: TlsFileNames): string[] {
  if (!files.clientCertAuth || files.caFiles.length > 0 || files.certFile === undefined) return [];
  const prefix = side === 'peer' ? 'peer-' : '';
  return [
    `-${prefix}client-cert-auth without -${prefix}trusted-ca-file accepts any ` +
      'certificate that is signed by a public CA. Specify your own CA file.',
  ];
}

/** Rejects https URLs without certificates, and returns warnings for http URLs that ignore the TLS settings. */
export function checkListenUrls(
  side: TlsSide,
  urls: readonly string[],
  files: TlsFileNames,
  isAutoTls: boolean,
): string[] {
  const prefix = side === 'peer' ? 'peer-' : '';
  const warnings: string[] = [];
  for (const url of urls) {
    const isHttps = url.startsWith('https:');
    if (isHttps && files.certFile === undefined && !isAutoTls) {
      throw new Refused(
        1,
        `cannot listen on TLS for ${url}: KeyFile and CertFile are not presented. Set ` +
          `-${prefix}cert-file and -${prefix}key-file, or use an http URL`,
      );
    }
    if (isHttps) continue;
    if (files.certFile !== undefined) {
      warnings.push(
        `The scheme of ${side} url ${url} is http while ${side} key/cert files are presented. ` +
          `Ignored ${side} key/cert files.`,
      );
    }
    if (files.clientCertAuth) {
      warnings.push(
        `The scheme of ${side} url ${url} is http while client cert auth ` +
          `(-${prefix}client-cert-auth) is enabled. Ignored client cert auth for this url.`,
      );
    }
  }
  return warnings;
}
