// TLS between members. The transport passes the usual contract tests over TLS, and an invalid
// certificate is rejected whichever side presents it.
import { afterAll, describe, expect, it } from 'vitest';
import { TlsFiles, poll, systemClock } from '@corral/kit';
import { RecordingLog, makeAuthority, opensslFound } from '@corral/kit/testing';
import type { Authority, Pair } from '@corral/kit/testing';
import { temporaryDirectory } from '../support/member.js';
import { introduce, startPeer } from '../support/real-peers.js';
import { describeTransport } from '../peer/transport.contract.js';

const directory = await temporaryDirectory();
afterAll(() => directory[Symbol.asyncDispose]());
const dir = directory.path;
const ca = opensslFound ? makeAuthority(dir) : undefined;
const otherCa = opensslFound ? makeAuthority(dir, 'other') : undefined;

type Options = {
  readonly clientCertAuth?: boolean;
  readonly trust?: Authority;
  readonly log?: RecordingLog;
};

let openFiles: TlsFiles[] = [];
afterAll(() => {
  for (const tlsFiles of openFiles) tlsFiles.close();
  openFiles = [];
});

function createTlsFiles(pair: Pair | undefined, options: Options = {}): TlsFiles {
  const { clientCertAuth = true, trust = ca!, log = new RecordingLog() } = options;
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
  return poll(
    () => {
      const line = log.lines.find((candidate) => candidate.message === message);
      return line === undefined ? undefined : String(line.fields['reason'] ?? line.fields['error']);
    },
    { what: `the line "${message}"`, timeoutMs: 20_000, clock: systemClock },
  );
}

if (ca !== undefined) {
  describeTransport('TLS sockets', async (ids) => {
    const peers = await Promise.all(
      ids.map((id) => startPeer(id, { tls: createTlsFiles(ca.issue(id)) })),
    );
    introduce(peers);
    return peers;
  });
}

/** Invalid certificates, with the error that is expected when a listener or a dialer presents one. */
const invalidCertificates: readonly {
  readonly what: string;
  readonly make: () => Pair | undefined;
  /** Undefined if the certificate is not tested in this role. */
  readonly asListener: RegExp | undefined;
  readonly asDialler: RegExp | undefined;
}[] = [
  {
    what: 'has expired',
    make: () => ca!.issue('expired', { days: -1 }),
    asListener: /certificate has expired/,
    asDialler: /CERT_HAS_EXPIRED/,
  },
  {
    what: 'is from another CA',
    make: () => otherCa!.issue('foreign'),
    asListener: /unable to verify the first certificate/,
    asDialler: /UNABLE_TO_VERIFY_LEAF_SIGNATURE/,
  },
  {
    what: 'is self-signed',
    make: () => otherCa,
    asListener: /self-signed certificate/,
    asDialler: /DEPTH_ZERO_SELF_SIGNED_CERT/,
  },
  {
    what: 'lists no names',
    make: () => ca!.issue('nobody', { san: '' }),
    asListener: /IP: 127\.0\.0\.1 is not in the cert's list/,
    asDialler: /is not valid for any of 127\.0\.0\.1; it lists no names/,
  },
  {
    what: 'names another machine',
    make: () => ca!.issue('elsewhere', { san: 'IP:127.0.0.2,DNS:elsewhere' }),
    asListener: /IP: 127\.0\.0\.1 is not in the cert's list: 127\.0\.0\.2/,
    asDialler:
      /is not valid for any of 127\.0\.0\.1; it lists IP Address:127\.0\.0\.2, DNS:elsewhere/,
  },
  {
    what: 'is for clients only',
    make: () => ca!.issue('client', { usage: 'clientAuth' }),
    asListener: /unsuitable certificate purpose/,
    asDialler: /is for clients only/,
  },
  {
    what: 'is for servers only',
    make: () => ca!.issue('server', { usage: 'serverAuth' }),
    asListener: undefined,
    asDialler: /its certificate is for servers only: .* must also include clientAuth/,
  },
  { what: 'is missing', make: () => undefined, asListener: undefined, asDialler: /did not return/ },
];

describe.runIf(opensslFound)('peer certificate checks', () => {
  it.each(invalidCertificates.filter(({ asListener }) => asListener !== undefined))(
    'fail to dial a peer whose certificate $label, and log why',
    async ({ make: issue, asListener }) => {
      const a = await startPeer('a', { tls: createTlsFiles(ca!.issue('a')) });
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
    async ({ make: issue, asDialler: asDialer }) => {
      const tlsLog = new RecordingLog();
      const a = await startPeer('a', { tls: createTlsFiles(ca!.issue('a'), { log: tlsLog }) });
      const dialerTls = createTlsFiles(issue());
      const dialling = { secureContext: () => dialerTls.dialContext() };
      const b = await startPeer('b', { dialling });
      // Nothing listens on the URL that a has for b, so b must be the dialer.
      a.transport.setPeers([{ id: 'b', peerUrls: ['https://127.0.0.1:1'] }]);

      b.transport.setPeers([{ id: 'a', peerUrls: [a.url] }]);
      const reason = await Promise.race([
        waitForLogReason(tlsLog, 'rejected connection'),
        waitForLogReason(a.log, 'refused a peer'),
      ]);

      expect(reason).toMatch(asDialer!);
      expect(a.events.lines).toEqual([]);
      expect(b.events.lines).toEqual([]);
    },
  );

  it('reject a client-only certificate from an unknown member ID too', async () => {
    const a = await startPeer('a', { tls: createTlsFiles(ca!.issue('a')) });
    const dialerTls = createTlsFiles(ca!.issue('client', { usage: 'clientAuth' }));
    const b = await startPeer('b', { dialling: { secureContext: () => dialerTls.dialContext() } });

    b.transport.setPeers([{ id: 'a', peerUrls: [a.url] }]);
    const reason = await waitForLogReason(a.log, 'refused a peer');

    expect(reason).toMatch(/is for clients only/);
    expect(a.events.lines).toEqual([]);
  });

  it('accept a dialing peer with a valid certificate', async () => {
    const a = await startPeer('a', { tls: createTlsFiles(ca!.issue('a')) });
    const b = await startPeer('b', { tls: createTlsFiles(ca!.issue('b')) });
    a.transport.setPeers([{ id: 'b', peerUrls: ['https://127.0.0.1:1'] }]);

    b.transport.setPeers([{ id: 'a', peerUrls: [a.url] }]);
    await a.events.until('up b');

    expect(a.transport.connected('b')).toBe(true);
  });
});
