// The pages about accounts: the build bundles this module and its imports as /assets/account.js.
// Their listeners run in this order.
import "./installed.js";
import "./account.js";
import "./setup_settings.js";
