// The `etcd2` program: a server with the flags of etcd 2.3, plus `etcd2 backup` and `etcd2 restore`.
import { etcd2 } from './config/flags.js';
import { runServer } from './server-main.js';

async function main(): Promise<void> {
  if (process.argv[2] === 'backup') {
    const { runBackup } = await import('./backup/backup-command.js');
    process.exit(await runBackup(process.argv.slice(3), (text) => void process.stderr.write(text)));
  }
  if (process.argv[2] === 'restore') {
    const { runRestore } = await import('./etcd-data/restore-command.js');
    process.exit(
      await runRestore(process.argv.slice(3), (text) => void process.stderr.write(text)),
    );
  }
  await runServer(etcd2);
}

void main();
