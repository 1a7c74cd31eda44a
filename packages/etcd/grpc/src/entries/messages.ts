// The entry point `@corral/grpc/messages`.
export { MessageSplitter, frameMessage } from '../messages.js';
