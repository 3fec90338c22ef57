import { testPython } from './python_suite.mjs';

testPython('newest');
