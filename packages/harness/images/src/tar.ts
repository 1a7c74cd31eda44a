// Re-exports tar-stream. The Docker API sends and receives files as tar archives.
export { extract, pack } from 'tar-stream';
export type { Header, Pack } from 'tar-stream';
