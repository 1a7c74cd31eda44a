// Sets keys in sequence with node-etcd, retrying each until it is acknowledged ("acked KEY VALUE"),
// while a watcher follows them ("seen KEY VALUE"). Exits once the last is acknowledged and seen.
// The last write waits for the end of the standard input.
const Etcd = require('node-etcd');

const acks = Number(process.env.ACKS);
const options = { maxRetries: 0, timeout: 3000 };
const etcd = new Etcd(process.env.ENDPOINTS.split(','), { timeout: 3000 });

let [acknowledged, seen] = [0, 0];

function endAfterLast() {
  if (acknowledged === acks && seen === acks) process.exit(0);
}

function set(number) {
  if (number > acks) return;
  const [key, value] = [`/js/key${number % 5}`, String(number)];
  etcd.set(key, value, options, (error) => {
    if (error) {
      setTimeout(() => set(number), 100);
      return;
    }
    console.log(`acked ${key} ${value}`);
    acknowledged = number;
    endAfterLast();
    if (number + 1 === acks) process.stdin.resume().once('end', () => set(acks));
    else set(number + 1);
  });
}

// Watch from index 1, so that writes made before the watch is established are replayed.
const watcher = etcd.watcher('/js', 1, { recursive: true });
watcher.on('change', ({ node }) => {
  console.log(`seen ${node.key} ${node.value}`);
  seen = Number(node.value);
  endAfterLast();
});
watcher.on('error', () => undefined);
set(1);
