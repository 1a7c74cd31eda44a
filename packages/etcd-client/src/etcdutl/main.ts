// The entry point of etcdutl.
import { ownProcess } from '../command-line/own-process.js';
import { runEtcdutl } from './run.js';

const own = ownProcess(process);
const words = own.givenWords('Rename the file') ?? process.exit(1);
process.exitCode = await runEtcdutl(words, own);
