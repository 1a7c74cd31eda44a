// The entry point `@corral/kit/http`.
export { isAllowedRedirect, sendHttpRequest } from '../net/http.js';
export type { HttpOptions, HttpRequest, HttpResponse } from '../net/http.js';
