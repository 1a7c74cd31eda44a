#!/usr/bin/env node
void import('../../../../dist/bin/etcdutl.js');
