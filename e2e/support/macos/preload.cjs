// Preloaded into every Node process on the imitated Mac. Reports the platform as darwin, and makes
// Linux's virtual file systems, abstract sockets, long socket paths and thread IDs fail as they do on macOS.
// Node itself and third-party packages still see Linux, because they load native code for it.
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');
const net = require('node:net');
const { fileURLToPath } = require('node:url');

const linuxPathPattern = /^\/(proc|sys|dev\/shm|etc\/(os-release|machine-id))(\/|$)/;
/** `sun_path` has 104 bytes, including the terminating NUL. */
const socketPathBytesMax = 103;
const pathFunctions =
  'access createReadStream exists lstat mkdir mkdtemp open opendir readFile readdir readlink realpath stat statfs writeFile';

// argv0 is the wrapper that loads this file. Children need it too, even with an empty environment.
if (process.argv0.startsWith('/')) process.execPath = process.argv0;

// A test must fake the platform with a spy, because restoring only its value would remove this getter.
Object.defineProperty(process, 'platform', {
  get: () => (isCalledByOwnCode() ? 'darwin' : 'linux'),
});

// Linux accepts a thread's ID as a PID, but ps omits it. A process that has exited would then count as running
// for as long as a thread has its number.
const { readdirSync } = fs;
const pidBeyondMax = 2 ** 22;
mapFirstArgument(process, 'kill', (pid) =>
  Number(pid) > 0 && !readdirSync('/proc').includes(String(pid)) ? pidBeyondMax : pid,
);
for (const name of pathFunctions.split(' ')) {
  mapFirstArgument(fs, name, hideLinuxPath);
  mapFirstArgument(fs, `${name}Sync`, hideLinuxPath);
  mapFirstArgument(fs.promises, name, hideLinuxPath);
}
rejectLinuxSockets(net.Server.prototype, 'listen', (server, error) => server.emit('error', error));
rejectLinuxSockets(net.Socket.prototype, 'connect', (socket, error) => socket.destroy(error));
syncBuiltinESMExports();

function isCalledByOwnCode() {
  const prepareStackTrace = Reflect.get(Error, 'prepareStackTrace');
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 6;
  Error.prepareStackTrace = (_, sites) => sites.map((site) => site.getFileName()).join('\n');
  const files = String(new Error().stack).split('\n');
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  const caller = files.find((file) => file !== __filename && file !== 'node:os') ?? '';
  return !/^node:|\/node_modules\/(?!corral\/|\.vite-temp\/)/.test(caller);
}

/** @param {unknown} path */
function hideLinuxPath(path) {
  const text = path instanceof URL && path.protocol === 'file:' ? fileURLToPath(path) : path;
  const isHidden = typeof text === 'string' && linuxPathPattern.test(text);
  // Nothing can be created in /proc either.
  return isHidden ? `/proc/absent-on-macos${text}` : path;
}

/**
 * @param {object} owner
 * @param {string} name
 * @param {(value: unknown) => unknown} map
 */
function mapFirstArgument(owner, name, map) {
  const original = Reflect.get(owner, name);
  if (original === undefined) return;
  const proxy = new Proxy(original, {
    apply: (target, self, [first, ...rest]) => Reflect.apply(target, self, [map(first), ...rest]),
  });
  Reflect.set(owner, name, proxy);
}

/**
 * @template {object} T
 * @param {T} prototype
 * @param {string} syscall
 * @param {(self: T, error: Error) => void} fail
 */
function rejectLinuxSockets(prototype, syscall, fail) {
  const original = /** @type {(...args: unknown[]) => T} */ (Reflect.get(prototype, syscall));
  const proxy = new Proxy(original, {
    apply(target, self, args) {
      // `net.connect` passes its arguments as one array.
      const [first] = args.flat();
      const path = typeof first === 'string' ? first : (first?.path ?? '');
      if (!path.startsWith('\0') && Buffer.byteLength(path) <= socketPathBytesMax) {
        return Reflect.apply(target, self, args);
      }
      const error = new Error(`${syscall} EINVAL: invalid argument ${path}`);
      process.nextTick(fail, self, Object.assign(error, { code: 'EINVAL', syscall }));
      return self;
    },
  });
  Reflect.set(prototype, syscall, proxy);
}
