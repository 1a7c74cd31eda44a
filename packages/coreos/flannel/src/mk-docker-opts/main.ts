// The entry point of mk-docker-opts.
import { runMkDockerOpts } from './run.js';

process.exitCode = runMkDockerOpts(process.argv.slice(2), {
  environment: process.env,
  stderr: (text) => void process.stderr.write(text),
});
