// Loads a certificate, its key and CA certificates from files, and reloads them when they change.
// They serve both incoming and outgoing TLS connections. If a changed file is unusable, the error
// is logged and the previous contents stay in use (etcd 2.3 documentation, security.md; Go's
// crypto/tls).
import { X509Certificate, constants } from 'node:crypto';
import { statSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import type { SecureContext, SecureContextOptions, Server, TLSSocket, TlsOptions } from 'node:tls';
import { CodedError, errorMessage, systemErrorCode } from '../errors/errors.js';
import type { Clock, Timer } from '../seams/clock.js';
import type { Logger } from '../seams/log.js';
import {
  certificateBlocks,
  hasSha1Signature,
  legacyCipherOptions,
  checkKeyPair,
  readPemFile,
} from './pem.js';

/** A file is unreadable or contains no PEM data, or the key does not match the certificate. */
export class TlsFilesError extends CodedError<'E_TLS_FILES'> {}

export type TlsProtocolOptions = Pick<
  SecureContextOptions,
  'ciphers' | 'minVersion' | 'maxVersion'
>;

export type TlsFileNames = {
  /** The PEM certificate, with its chain, and the key. Set both or neither. */
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
  /** The CAs that verify the peer. If empty, the system's CAs are trusted. */
  readonly caFiles: readonly string[];
  /** Whether the server admits only clients with a certificate from these CAs. */
  readonly clientCertAuth: boolean;
  /** The allowed protocol versions and ciphers. Defaults to Node's ciphers with TLS 1.2 or later. */
  readonly protocol?: TlsProtocolOptions | undefined;
};

type TlsFilesOptions = {
  readonly names: TlsFileNames;
  /** Returns the PEM certificates to trust when there are no CA files. */
  readonly roots: () => readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
};

type PemContents = {
  readonly cert: string | undefined;
  readonly key: string | undefined;
  readonly ca: readonly string[];
};

/**
 * How often the files are checked for changes. Until the next check, new connections still use the
 * old contents.
 */
export const tlsReloadMs = 1_000;
/** A client that never finishes its handshake is dropped. */
const handshakeTimeoutMs = 10_000;

export class TlsFiles {
  readonly #options: TlsFilesOptions;
  readonly #timer: Timer | undefined;
  readonly #servers = new Set<Server>();
  #lastRejectionLoggedAt = -Infinity;
  #lastFingerprint: string;
  #content: PemContents;
  #dialContext: SecureContext | undefined;

  /** Reads the files. Throws TlsFilesError. */
  constructor(options: TlsFilesOptions) {
    this.#options = options;
    this.#lastFingerprint = this.#fingerprint();
    this.#content = readPemContents(options.names);
    this.#warnAboutProblems();
    if (this.#files().length === 0) return;
    this.#timer = options.clock.every(tlsReloadMs, () => this.refresh(), { background: true });
  }

  /**
   * Returns the TLS context for outgoing connections. It trusts the CAs, and presents the client
   * certificate if there is one. The minimum version defaults to TLS 1.2.
   */
  dialContext(): SecureContext {
    this.#dialContext ??= createSecureContext({
      ...this.#baseContextOptions(),
      ca: this.#trustedCas(),
    });
    return this.#dialContext;
  }

  /** Returns options for `createServer` of node:tls or node:https. Pass the resulting server to `follow`. */
  serverOptions(): TlsOptions {
    const { clientCertAuth } = this.#options.names;
    return {
      ...this.#serverContextOptions(),
      requestCert: clientCertAuth,
      rejectUnauthorized: clientCertAuth,
      handshakeTimeout: handshakeTimeoutMs,
    };
  }

  /** Keeps the server's certificates in sync with the files, and logs the handshakes that it rejects. */
  follow(server: Server): void {
    this.#servers.add(server);
    server.on('tlsClientError', (error, socket) => this.#logRejection(error, socket));
  }

  /** Reloads the files if they have changed. Runs every second and never throws. */
  refresh(): void {
    const fingerprint = this.#fingerprint();
    if (fingerprint === this.#lastFingerprint) return;
    this.#lastFingerprint = fingerprint;
    const { names, logger } = this.#options;
    const files = this.#files();
    try {
      this.#content = readPemContents(names);
      this.#dialContext = undefined;
      for (const server of this.#servers) server.setSecureContext(this.#serverContextOptions());
      logger.info('reloaded the changed certificate files', { files });
      this.#warnAboutProblems();
    } catch (error) {
      logger.error(
        'the changed certificate files cannot be used; keeping the previous certificates',
        {
          files,
          error: errorMessage(error),
        },
      );
    }
  }

  close(): void {
    this.#timer?.cancel();
    this.#servers.clear();
  }

  #files(): string[] {
    const { certFile, keyFile, caFiles } = this.#options.names;
    return [certFile, keyFile, ...caFiles].filter((file) => file !== undefined);
  }

  #warnAboutProblems(): void {
    const { names, logger, clock } = this.#options;
    const { cert, ca } = this.#content;
    const { certFile } = names;
    const [leafCert] = certificateBlocks(cert ?? '');
    const expiry = leafCert === undefined ? '' : new X509Certificate(leafCert).validTo;
    if (Date.parse(expiry) < clock.wallTime()) {
      logger.warn('the certificate has expired; clients will reject it', {
        file: certFile,
        end: expiry,
      });
    }
    const texts = new Map(names.caFiles.map((file, i) => [file, ca[i] ?? '']));
    if (certFile !== undefined) texts.set(certFile, cert ?? '');
    const files = [...texts].filter(([, text]) => hasSha1Signature(text)).map(([file]) => file);
    if (files.length > 0) {
      logger.warn('certificates are signed with SHA-1, which newer programs reject', {
        files,
        cure: 'create new certificates with SHA-256 (openssl: -sha256)',
      });
    }
    this.#warnIfKeyIsExposed();
  }

  /** Warns if other users can access the key file, because they could impersonate this server. */
  #warnIfKeyIsExposed(): void {
    const { names, logger } = this.#options;
    if (names.keyFile === undefined) return;
    const mode = statSync(names.keyFile, { throwIfNoEntry: false })?.mode ?? 0;
    if ((mode & 0o077) === 0) return;
    const octalMode = (mode & 0o777).toString(8);
    logger.warn('the private key is accessible to other users; mode 0600 is recommended', {
      file: names.keyFile,
      mode: octalMode,
    });
  }

  #fingerprint(): string {
    return this.#files()
      .map((file) => {
        try {
          const { ino, size, mtimeNs } = statSync(file, { bigint: true });
          return `${ino} ${size} ${mtimeNs}`;
        } catch (error) {
          // The error is reported later, when the file is read.
          return systemErrorCode(error) ?? '-';
        }
      })
      .join();
  }

  #baseContextOptions(): SecureContextOptions {
    const { cert, key, ca } = this.#content;
    const { protocol = {} } = this.#options.names;
    const legacyOptions = legacyCipherOptions([cert ?? '', ...ca]);
    const needsLegacyLevel = legacyOptions.ciphers !== undefined && protocol.ciphers !== undefined;
    return {
      ...legacyOptions,
      ...(cert === undefined || key === undefined ? {} : { cert, key }),
      minVersion: 'TLSv1.2',
      ...protocol,
      ...(needsLegacyLevel ? { ciphers: `${protocol.ciphers}:@SECLEVEL=0` } : {}),
    };
  }

  #trustedCas(): string[] {
    const { names, roots } = this.#options;
    return names.caFiles.length > 0 ? [...this.#content.ca] : [...roots()];
  }

  #serverContextOptions(): SecureContextOptions {
    if (!this.#options.names.clientCertAuth) return this.#baseContextOptions();
    // Disable session tickets, because a client with a ticket is admitted without presenting its
    // certificate, which may have expired since.
    const secureOptions = constants.SSL_OP_NO_TICKET;
    return { ...this.#baseContextOptions(), ca: this.#trustedCas(), secureOptions };
  }

  /** Logs a failed TLS handshake. Logs at most once per second, so that a client cannot flood the log. */
  #logRejection(error: Error, socket: TLSSocket): void {
    const { clock, logger } = this.#options;
    const now = clock.now();
    if (now - this.#lastRejectionLoggedAt < 1_000) return;
    this.#lastRejectionLoggedAt = now;
    // If the client's certificate was rejected, the reason is on the socket, and `error` says only
    // that the connection was closed.
    const certError = socket.authorizationError as Error | string | null | undefined;
    const reason =
      certError === 'INVALID_PURPOSE' ? serverOnlyCertMessage : errorMessage(certError ?? error);
    logger.warn('rejected connection', { remote: socket.remoteAddress, error: reason });
  }
}

const serverOnlyCertMessage =
  'its certificate is for servers only: the extended key usage must also include clientAuth';

function readPemContents({ certFile, keyFile, caFiles }: TlsFileNames): PemContents {
  const cert = certFile === undefined ? undefined : readPemOrThrow(certFile);
  const key = keyFile === undefined ? undefined : readPemOrThrow(keyFile);
  const ca = caFiles.map(readCertificates);
  if (certFile !== undefined) readCertificates(certFile);
  if (cert === undefined || key === undefined) return { cert, key, ca };
  const subject = `the certificate and key in ${certFile ?? ''} and ${keyFile ?? ''}`;
  const details = { certFile, keyFile };
  const problem = checkKeyPair(cert, key);
  if (problem !== undefined) {
    throw new TlsFilesError('E_TLS_FILES', `cannot use ${subject}: ${problem}`, { details });
  }
  try {
    // Pass an empty CA list, because loading Node's default CAs takes 20 ms.
    createSecureContext({ cert, key, ca: [], ...legacyCipherOptions([cert]) });
  } catch (error) {
    throw new TlsFilesError(
      'E_TLS_FILES',
      `cannot use ${subject}: ${errorMessage(error)}. Create a new pair (openssl: -newkey ` +
        'rsa:2048 -sha256)',
      { cause: error, details },
    );
  }
  return { cert, key, ca };
}

/** Reads a file of PEM certificates, and checks that each one parses. */
function readCertificates(file: string): string {
  const text = readPemOrThrow(file);
  const blocks = certificateBlocks(text);
  try {
    if (blocks.length === 0) throw new Error('no PEM certificate found');
    for (const block of blocks) new X509Certificate(block);
    return text;
  } catch (error) {
    throw new TlsFilesError(
      'E_TLS_FILES',
      `cannot use the certificates in ${file}: ${errorMessage(error)}. Specify a file of ` +
        'PEM certificates',
      { cause: error, details: { file } },
    );
  }
}

function readPemOrThrow(file: string): string {
  try {
    return readPemFile(file);
  } catch (error) {
    const isMissing = systemErrorCode(error) === 'ENOENT';
    const reason = isMissing ? 'no such file or directory' : errorMessage(error);
    throw new TlsFilesError(
      'E_TLS_FILES',
      `open ${file}: ${reason}. Specify a PEM file that this process can read`,
      { cause: error, details: { file } },
    );
  }
}
