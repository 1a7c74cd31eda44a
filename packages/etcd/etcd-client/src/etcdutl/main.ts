// The entry point of etcdutl.
import { createProcessIo } from '../command-line/process-io.js';
import { runEtcdutl } from './run.js';

const processIo = createProcessIo(process);
const args = processIo.readArgs('Rename the file') ?? process.exit(1);
process.exitCode = await runEtcdutl(args, processIo);
