// Replaces `@corral/discovery-service` in the daemon's bundle, and loads the service from its own bundle. The
// service contains the store, so an edit to the store would otherwise rebuild the daemon too.
import type * as Discovery from '@corral/discovery-service';
import { readBundle } from '@corral/kit/bundled';

let library: Promise<typeof Discovery> | undefined;

export const startDiscoveryService: typeof Discovery.startDiscoveryService = async (options) => {
  const bundleDir = new URL('programs/discovery-service/', import.meta.url);
  library ??= readBundle(bundleDir)?.run('library') as typeof library;
  if (library === undefined)
    throw new Error('the discovery service is not built. In a clone, run: npm run package');
  return (await library).startDiscoveryService(options);
};
