// The program that manages the layer store, and links its layers into nodes. It runs in containers of the
// node image, and uses only Node's own modules. It prints the command's response as JSON.
//
//   node PROGRAM COMMAND REQUEST_AS_JSON
import { spawnSync } from 'node:child_process';
import { DataRoot } from './data-root.js';
import { linkImages } from './link-images.js';
import { storeDir } from './protocol.js';
import type { LayerCommands } from './protocol.js';
import { StoreDirectory } from './store-directory.js';

/**
 * A script that loads the archive on stdin into the data root in its argument. The node image's own Docker
 * unpacks the layers, so that they are verified, and are exactly what a node would have written.
 */
const loadScript = `export DOCKER_HOST=unix:///run/docker.sock
echo '{}' >/run/daemon.json
dockerd --data-root "$1" --config-file /run/daemon.json --bridge none --iptables=false --ip-forward=false \\
  >/run/dockerd.log 2>&1 </dev/null &
trap 'kill -KILL $!; wait' EXIT
until [ -S /run/docker.sock ] && docker version >/dev/null 2>&1; do
  kill -0 $! 2>/dev/null || { tail -n 3 /run/dockerd.log >&2; exit 1; }
  sleep 0.02
done
[ -d "$1/image/overlay2" ] || { echo 'Docker does not use the overlay2 driver on the nodes' >&2; exit 1; }
docker load --quiet`;

const store = new StoreDirectory(storeDir);

const commands: LayerCommands = {
  lease({ holder, image }) {
    store.lease({ holder, imageId: image.id });
    const storedLayerCount = store.listStoredLayers(image).length;
    return { isStored: store.hasImage(image.id), storedLayerCount };
  },
  fill(image) {
    store.fill(image, {
      // Docker mounts its data root on itself, and a layer cannot be renamed across a mount point.
      load: ({ dir }) => run('unshare', '--mount', 'sh', '-c', loadScript, 'sh', dir),
      sync: (dir) => run('sync', '--file-system', dir),
    });
    return Object.values(store.measureLayers()).reduce((sum, bytes) => sum + bytes, 0);
  },
  list: () => store.list(),
  remove(removal) {
    store.remove(removal);
    return null;
  },
  link: (request) => linkImages(store, new DataRoot('/var/lib/docker'), request),
};

// The arguments are counted from the end, because `node --eval` has no script's path among them.
const [command, request = ''] = process.argv.slice(-2);
try {
  const respond = commands[command as keyof LayerCommands] as (request: unknown) => unknown;
  console.log(JSON.stringify(respond(JSON.parse(request))));
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}

function run(program: string, ...args: readonly string[]): void {
  const { status, stderr, error } = spawnSync(program, args, {
    stdio: ['inherit', 'ignore', 'pipe'],
    encoding: 'utf8',
  });
  if (status !== 0) throw error ?? new Error(stderr.trim() || `${program} failed`);
}
