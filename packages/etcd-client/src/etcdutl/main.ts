// The entry point of etcdutl.
import { ownProcess } from '../command-line/own-process.js';
import { runEtcdutl } from './run.js';

const processIo = ownProcess(process);
const args = processIo.givenWords('Rename the file') ?? process.exit(1);
process.exitCode = await runEtcdutl(args, processIo);
