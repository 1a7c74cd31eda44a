// Opens a process's certificate files, which are then reloaded when they change. There is one set
// for clients and one for peers (etcd 2.3 documentation, security.md).
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TlsFiles, issueCertificates, makeDirs, unbracketHost } from '@corral/kit';
import type { TlsFileNames } from '@corral/kit';
import type { ServerContext } from './context.js';
import type { ListenConfig } from './settings.js';

type TlsOptions = Pick<ServerContext, 'clock' | 'logger' | 'trusted'> & {
  readonly config: ListenConfig & { readonly dataDir: string };
};

const noFiles: TlsFileNames = {
  certFile: undefined,
  keyFile: undefined,
  caFiles: [],
  clientCertAuth: false,
};

/** Opens the certificate files for serving clients. They are read only if a client or metrics URL uses https. */
export function openClientTls(options: TlsOptions): TlsFiles {
  const { listenClientUrls, listenClientHttpUrls, listenMetricsUrls } = options.config;
  const urls = [...listenClientUrls, ...listenClientHttpUrls];
  const needsTls = [...urls, ...listenMetricsUrls].some(isHttps);
  return openTlsFiles(
    options,
    'client',
    needsTls ? resolveTlsFiles('client', urls, options) : noFiles,
  );
}

/** Opens the certificate files for incoming and outgoing peer connections. Throws `TlsFilesError`. */
export function openPeerTls(options: TlsOptions): TlsFiles {
  return openTlsFiles(
    options,
    'peer',
    resolveTlsFiles('peer', options.config.listenPeerUrls, options),
  );
}

/** Returns the configured files, or generated ones if there are none and auto TLS is on. */
function resolveTlsFiles(
  side: 'client' | 'peer',
  urls: readonly string[],
  { config, clock }: TlsOptions,
): TlsFileNames {
  const configured = side === 'peer' ? config.peerTls : config.clientTls;
  if (!config.autoTls[side] || configured.certFile !== undefined) return configured;
  const dir = join(config.dataDir, 'fixtures', side);
  const generated = ensureAutoTlsCertificate({
    folder: dir,
    urls,
    days: config.autoTls.days,
    now: clock.wallTime(),
  });
  return { ...configured, ...generated };
}

function openTlsFiles(options: TlsOptions, side: 'client' | 'peer', names: TlsFileNames): TlsFiles {
  const { clock, logger, trusted } = options;
  if (names.certFile !== undefined) {
    logger.info(`${side}TLS`, {
      cert: names.certFile,
      key: names.keyFile,
      ca: names.caFiles.join(','),
      clientCertAuth: names.clientCertAuth,
    });
  }
  return new TlsFiles({ names, roots: trusted, clock, logger });
}

function isHttps(url: string): boolean {
  return url.startsWith('https:');
}

/**
 * Generates the certificate with which a member serves https when none is configured (`--auto-tls`,
 * `--peer-auto-tls`). The files are stored where etcd stores them, and are reused until they
 * expire.
 */
export function ensureAutoTlsCertificate(options: {
  readonly folder: string;
  /** The certificate covers the hosts of these URLs. */
  readonly urls: readonly string[];
  readonly days: number;
  /** Epoch milliseconds. */
  readonly now: number;
}): Pick<TlsFileNames, 'certFile' | 'keyFile'> {
  const { folder: dir, urls, days, now } = options;
  const [certFile, keyFile] = [join(dir, 'cert.pem'), join(dir, 'key.pem')];
  if (!isUnexpiredCertificate(certFile, now)) {
    const hosts = [...new Set(urls.map((url) => unbracketHost(new URL(url).hostname)))];
    const { server } = issueCertificates({ authorityName: 'etcd', hosts, now, days });
    makeDirs(dir, 0o700);
    // Sync the key before the certificate. Otherwise a power loss could leave a damaged key next to a valid
    // certificate, and the next start would reuse both.
    writeFileSync(keyFile, server.key, { mode: 0o600, flush: true });
    writeFileSync(certFile, server.cert, { flush: true });
  }
  return { certFile, keyFile };
}

function isUnexpiredCertificate(file: string, now: number): boolean {
  try {
    return Date.parse(new X509Certificate(readFileSync(file)).validTo) > now;
  } catch {
    return false;
  }
}
