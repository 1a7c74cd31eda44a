// Entry point of update_engine_client.
import { updateStatusFile } from '../update-status.js';
import { runUpdateEngineClient } from './run.js';

process.exitCode = runUpdateEngineClient(process.argv.slice(2), {
  stdout: (text) => void process.stdout.write(text),
  stderr: (text) => void process.stderr.write(text),
  statusFile: updateStatusFile,
});
