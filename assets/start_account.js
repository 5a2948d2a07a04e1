// The pages about accounts: the build bundles this module and its imports as /assets/account.js.
// Their listeners run in this order.
import "./forms/setup_double_click.js";
import "./account/account.js";
import "./account/emoji_form.js";
import "./connection/arrival.js";
import "./account/setup_settings.js";
import "./base/times.js";
