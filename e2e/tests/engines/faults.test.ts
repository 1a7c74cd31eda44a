// Injects each link and disk fault after the cluster's network was removed, as `docker network prune` does.
// Docker 28.0 to 29.2 then gives each node a random MAC address at every start.
import { dirname } from 'node:path';
import { docker } from '../../support/docker.js';
import { describeRows } from '../reach/support/matrix.js';
import { rows } from '../reach/support/table.js';

const kinds = ['cut', 'refuse', 'reset', 'slow', 'drop', 'disk', 'power-loss', 'corrupt'];

describeRows(
  rows.filter(({ kind, warning }) => kinds.includes(kind) && warning === undefined),
  async (cluster) => {
    await cluster.stop();
    const filter = `--filter=label=io.corral.home=${dirname(dirname(cluster.folder))}`;
    docker('network', 'rm', docker('network', 'ls', '--quiet', filter).trim());
    await cluster.start();
  },
);
