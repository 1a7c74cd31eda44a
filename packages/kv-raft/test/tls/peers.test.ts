// TLS between members. The transport passes the usual contract tests over TLS, and an invalid
// certificate is rejected whichever side presents it.
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { TlsFiles, poll, systemClock } from '@corral/kit';
import { RecordingLog, createTestAuthority } from '@corral/kit/testing';
import type { TestAuthority, CertFiles } from '@corral/kit/testing';
import { temporaryDirectory } from '../support/member.js';
import { connectPeers, startPeer } from '../support/peer/real-peers.js';
import { describeTransport } from '../peer/transport.contract.js';

const directory = await temporaryDirectory();
afterAll(() => directory[Symbol.asyncDispose]());
const dir = directory.path;
const ca = createTestAuthority(dir);
const otherCa = createTestAuthority(dir, 'other');

type Options = {
  readonly clientCertAuth?: boolean;
  readonly trust?: TestAuthority;
  readonly log?: RecordingLog;
};

let openFiles: TlsFiles[] = [];
afterAll(() => {
  for (const tlsFiles of openFiles) tlsFiles.close();
  openFiles = [];
});

function createTlsFiles(pair: CertFiles | undefined, options: Options = {}): TlsFiles {
  const { clientCertAuth = true, trust = ca, log = new RecordingLog() } = options;
  const tlsFiles = new TlsFiles({
    names: { certFile: pair?.cert, keyFile: pair?.key, caFiles: [trust.cert], clientCertAuth },
    roots: () => [],
    clock: systemClock,
    logger: log,
  });
  openFiles.push(tlsFiles);
  return tlsFiles;
}

/** Waits for a log line, and returns its `reason` or `error` field. */
function waitForLogReason(log: RecordingLog, message: string): Promise<string> {
  // A wait that loses a race must not outlive its test.
  const testEnded = new AbortController();
  onTestFinished(() => testEnded.abort());
  return poll(
    () => {
      const line = log.lines.find((candidate) => candidate.message === message);
      return line === undefined ? undefined : String(line.fields['reason'] ?? line.fields['error']);
    },
    {
      what: `the line "${message}"`,
      timeoutMs: 20_000,
      clock: systemClock,
      signal: testEnded.signal,
    },
  );
}

describeTransport('TLS sockets', async (ids) => {
  const peers = await Promise.all(
    ids.map((id) => startPeer(id, { tls: createTlsFiles(ca.issue(id)) })),
  );
  connectPeers(peers);
  return peers;
});

/** Invalid certificates, with the error that is expected when a listener or a dialer presents one. */
const invalidCertificates: readonly {
  readonly label: string;
  readonly issue: () => CertFiles | undefined;
  /** The expected error when a listener presents the certificate, or undefined if that case is not tested. */
  readonly asListener: RegExp | undefined;
  readonly asDialer: RegExp | undefined;
}[] = [
  {
    label: 'has expired',
    issue: () => ca.issue('expired', { days: -1 }),
    asListener: /certificate has expired/,
    asDialer: /CERT_HAS_EXPIRED/,
  },
  {
    label: 'is from another CA',
    issue: () => otherCa.issue('foreign'),
    asListener: /unable to verify the first certificate/,
    asDialer: /UNABLE_TO_VERIFY_LEAF_SIGNATURE/,
  },
  {
    label: 'is self-signed',
    issue: () => otherCa,
    asListener: /self-signed certificate/,
    asDialer: /DEPTH_ZERO_SELF_SIGNED_CERT/,
  },
  {
    label: 'lists no names',
    issue: () => ca.issue('nobody', { san: '' }),
    asListener: /IP: 127\.0\.0\.1 is not in the cert's list/,
    asDialer: /is not valid for any of 127\.0\.0\.1; it lists no names/,
  },
  {
    label: 'names another machine',
    issue: () => ca.issue('elsewhere', { san: 'IP:127.0.0.2,DNS:elsewhere' }),
    asListener: /IP: 127\.0\.0\.1 is not in the cert's list: 127\.0\.0\.2/,
    asDialer:
      /is not valid for any of 127\.0\.0\.1; it lists IP Address:127\.0\.0\.2, DNS:elsewhere/,
  },
  {
    label: 'is for clients only',
    issue: () => ca.issue('client', { usage: 'clientAuth' }),
    asListener: /unsuitable certificate purpose/,
    asDialer: /is for clients only/,
  },
  {
    label: 'is for servers only',
    issue: () => ca.issue('server', { usage: 'serverAuth' }),
    asListener: undefined,
    asDialer: /its certificate is for servers only: .* must also include clientAuth/,
  },
  {
    label: 'is missing',
    issue: () => undefined,
    asListener: undefined,
    asDialer: /did not return/,
  },
];

describe('peer certificate checks', () => {
  it.each(invalidCertificates.filter(({ asListener }) => asListener !== undefined))(
    'reject a listening peer whose certificate $label',
    async ({ issue, asListener }) => {
      const a = await startPeer('a', { tls: createTlsFiles(ca.issue('a')) });
      const b = await startPeer('b', { tls: createTlsFiles(issue(), { clientCertAuth: false }) });

      a.transport.setPeers([{ id: 'b', peerUrls: [b.url] }]);
      const reason = await waitForLogReason(a.log, 'cannot connect to a peer');

      expect(reason).toMatch(asListener!);
      expect(a.events.lines).toEqual([]);
      expect(b.events.lines).toEqual([]);
    },
  );

  it.each(invalidCertificates)(
    'reject a dialing peer whose certificate $label',
    async ({ issue, asDialer }) => {
      const tlsLog = new RecordingLog();
      const a = await startPeer('a', { tls: createTlsFiles(ca.issue('a'), { log: tlsLog }) });
      const dialerTls = createTlsFiles(issue());
      const dialOptions = { secureContext: () => dialerTls.dialContext() };
      const b = await startPeer('b', { dialOptions });
      // Give member a an unreachable URL for b, so that only b can open the connection.
      a.transport.setPeers([{ id: 'b', peerUrls: ['https://127.0.0.1:1'] }]);

      b.transport.setPeers([{ id: 'a', peerUrls: [a.url] }]);
      const reason = await Promise.race([
        waitForLogReason(tlsLog, 'rejected connection'),
        waitForLogReason(a.log, 'rejected a peer'),
      ]);

      expect(reason).toMatch(asDialer!);
      expect(a.events.lines).toEqual([]);
      expect(b.events.lines).toEqual([]);
    },
  );

  it('reject a client-only certificate even from a peer that is not a known member', async () => {
    const a = await startPeer('a', { tls: createTlsFiles(ca.issue('a')) });
    const dialerTls = createTlsFiles(ca.issue('client', { usage: 'clientAuth' }));
    const b = await startPeer('b', {
      dialOptions: { secureContext: () => dialerTls.dialContext() },
    });

    b.transport.setPeers([{ id: 'a', peerUrls: [a.url] }]);
    const reason = await waitForLogReason(a.log, 'rejected a peer');

    expect(reason).toMatch(/is for clients only/);
    expect(a.events.lines).toEqual([]);
  });

  it('accept a dialing peer with a valid certificate', async () => {
    const a = await startPeer('a', { tls: createTlsFiles(ca.issue('a')) });
    const b = await startPeer('b', { tls: createTlsFiles(ca.issue('b')) });
    a.transport.setPeers([{ id: 'b', peerUrls: ['https://127.0.0.1:1'] }]);

    b.transport.setPeers([{ id: 'a', peerUrls: [a.url] }]);
    await a.events.until('up b');

    expect(a.transport.connected('b')).toBe(true);
  });
});
