// A search looks for changed reports in its working directory. In a real one, it would find other programs' files.
export const missingProjectDir = '/nonexistent/project';
