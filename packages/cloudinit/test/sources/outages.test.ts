// Boots from every data source a second time, and while the source is late, unreliable or gone.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { SourceFlag } from '../../src/sources/open.js';
import { fakeMachine, runProgram } from '../support/program.js';
import { startLocalService } from '../support/servers.js';
import { dumpTree, temporaryDir, writeFileIn } from '../support/temporary-dir.js';

type Platform = {
  readonly flagValue: string;
  /** Files that exist from the start of a boot. */
  readonly files?: Readonly<Record<string, string>>;
  /** The files in /media, which an outage removes. */
  readonly media?: Readonly<Record<string, string>>;
  readonly responses?: Readonly<Record<string, string>>;
};
type Row = (values: Readonly<Record<'url' | 'root' | 'userData' | 'hostname', string>>) => Platform;

const ovfEnvironment = (url: string): string =>
  `<Environment><PropertySection><Property key="guestinfo.coreos.config.url" value="${url}"/></PropertySection></Environment>`;

/** A new source without a row is a type error. CloudSigma's source is never available. */
const rows: Readonly<Record<Exclude<SourceFlag['flag'], 'from-cloudsigma-metadata'>, Row>> = {
  'from-file': ({ root, userData }) => ({ flagValue: `${root}/media/a`, media: { a: userData } }),
  'from-url': ({ url, userData }) => ({ flagValue: url, responses: { '/': userData } }),
  'from-configdrive': ({ root, userData, hostname }) => ({
    flagValue: `${root}/media`,
    media: {
      'openstack/latest/user_data': userData,
      'openstack/latest/meta_data.json': JSON.stringify({ hostname }),
    },
  }),
  'from-waagent': ({ root, userData }) => ({
    flagValue: `${root}/media`,
    media: { provisioned: '', CustomData: userData },
  }),
  'from-ec2-metadata': ({ url, userData, hostname }) => ({
    flagValue: url,
    responses: {
      '/2009-04-04/': '',
      '/2009-04-04/user-data': userData,
      '/2009-04-04/meta-data/hostname': hostname,
    },
  }),
  'from-gce-metadata': ({ url, userData, hostname }) => ({
    flagValue: url,
    responses: {
      '/computeMetadata/v1/': '',
      '/computeMetadata/v1/instance/attributes/user-data': userData,
      '/computeMetadata/v1/instance/hostname': hostname,
    },
  }),
  'from-digitalocean-metadata': ({ url, userData, hostname }) => ({
    flagValue: url,
    responses: {
      '/metadata/v1': '',
      '/metadata/v1/user-data': userData,
      '/metadata/v1.json': JSON.stringify({ hostname }),
    },
  }),
  'from-packet-metadata': ({ url, userData, hostname }) => ({
    flagValue: url,
    responses: { '/': '', '/userdata': userData, '/metadata': JSON.stringify({ hostname }) },
  }),
  'from-proc-cmdline': ({ url, userData }) => ({
    flagValue: 'true',
    files: { 'proc/cmdline': `cloud-config-url=${url}` },
    responses: { '/': userData },
  }),
  'from-vmware-guestinfo': ({ userData }) => ({
    flagValue: 'true',
    files: { 'sys/class/dmi/id/product_name': 'VMware' },
    responses: { '/': userData },
  }),
  'from-vmware-ovf-env': ({ url, root, userData }) => ({
    flagValue: `${root}/ovf.xml`,
    files: { 'ovf.xml': ovfEnvironment(url) },
    responses: { '/': userData },
  }),
};

describe.each(Object.entries(rows))('-%s', (flag, row) => {
  it('applies the same data again at a second boot, and new data at a third', async () => {
    const { boot } = await createMachine(flag, row);
    const first = await boot('old');

    expect(first).toEqual({ code: 0, files: expect.stringContaining('/data 644\nold') as string });
    expect(await boot('old')).toEqual(first);
    expect(await boot('new')).toEqual({ code: 0, files: first.files.replaceAll('old', 'new') });
  });

  it('fails and changes nothing while the source is gone, and recovers at the next boot', async () => {
    const { boot } = await createMachine(flag, row);
    const { files } = await boot('old');

    expect(await boot('new', { forMs: Infinity })).toEqual({ code: 1, files });
    expect(await boot('new')).toEqual({ code: 0, files: files.replaceAll('old', 'new') });
  });

  // A single file is not waited for.
  if (flag === 'from-file') return;

  it.for(['status', 'reset'] as const)(
    'waits for a source that is 30 s late (%s)',
    async (failure) => {
      const { boot } = await createMachine(flag, row);
      const files = (await boot('old')).files.replaceAll('old', 'new');

      expect(await boot('new', { forMs: 30_000, failure })).toEqual({ code: 0, files });
    },
  );

  if (row({ url: '', root: '', userData: '', hostname: '' }).responses === undefined) return;

  it('retries each request, and never takes a failing one for empty data', async () => {
    const { boot, requestedPaths } = await createMachine(flag, row);
    const { files } = await boot('old');

    for (const path of new Set(requestedPaths)) {
      expect(await boot('old', { path, forMs: Infinity }), path).toEqual({ code: 1, files });
      expect(await boot('old', { path, forMs: 200 }), path).toEqual({ code: 0, files });
    }
  });
});

/** Starts with the boot. By default, all paths respond with the status 503. */
type Outage = {
  readonly forMs: number;
  readonly path?: string;
  readonly failure?: 'status' | 'reset';
};

async function createMachine(flag: string, row: Row) {
  const dir = temporaryDir();
  const [root, target] = [join(dir.path, 'platform'), join(dir.path, 'target')];
  let responses: Platform['responses'];
  let activeOutage: Outage | undefined;
  const service = await startLocalService((path, request) => {
    if (activeOutage === undefined || (activeOutage.path ?? path) !== path)
      return responses?.[path];
    if (activeOutage.failure === 'reset') request.socket.destroy();
    return 503;
  });
  onTestFinished(async () => {
    dir[Symbol.dispose]();
    await service[Symbol.asyncDispose]();
  });
  const boot = async (version: string, outage?: Outage) => {
    const userData = `#cloud-config\nwrite_files: [{ path: /data, content: ${version} }]\n`;
    const platform = row({ url: service.baseUrl, root, userData, hostname: version });
    const host = fakeMachine(root, () => ({ code: 0, output: ovfEnvironment(service.baseUrl) }));
    const endOutage = (): void => {
      activeOutage = undefined;
      for (const [path, text] of Object.entries(platform.media ?? {}))
        writeFileIn(root, `media/${path}`, text);
    };
    rmSync(root, { recursive: true, force: true });
    for (const [path, text] of Object.entries(platform.files ?? {})) writeFileIn(root, path, text);
    responses = platform.responses;
    activeOutage = outage;
    if (outage === undefined) endOutage();
    else host.clock.setTimer(outage.forMs, endOutage);
    const { code } = await runProgram(
      [`-${flag}=${platform.flagValue}`, `-root=${target}`],
      {},
      host,
    );
    return { code, files: dumpTree(target) };
  };
  return { boot, requestedPaths: service.requestedPaths };
}
