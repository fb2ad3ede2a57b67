#include "CDashboard.h"

// #embed is part of C23, and Clang warns about it in earlier versions of C.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char actions_js[] = {
#embed "pages/actions.js"
};
static const unsigned char api_js[] = {
#embed "pages/api.js"
};
static const unsigned char app_js[] = {
#embed "pages/app.js"
};
static const unsigned char backups_js[] = {
#embed "pages/backups.js"
};
static const unsigned char changes_js[] = {
#embed "pages/changes.js"
};
static const unsigned char chart_js[] = {
#embed "pages/chart.js"
};
static const unsigned char charts_css[] = {
#embed "pages/charts.css"
};
static const unsigned char checks_js[] = {
#embed "pages/checks.js"
};
static const unsigned char cluster_js[] = {
#embed "pages/cluster.js"
};
static const unsigned char events_js[] = {
#embed "pages/events.js"
};
static const unsigned char feed_js[] = {
#embed "pages/feed.js"
};
static const unsigned char fleet_js[] = {
#embed "pages/fleet.js"
};
static const unsigned char form_js[] = {
#embed "pages/form.js"
};
static const unsigned char gateways_js[] = {
#embed "pages/gateways.js"
};
static const unsigned char h_js[] = {
#embed "pages/h.js"
};
static const unsigned char history_js[] = {
#embed "pages/history.js"
};
static const unsigned char icon_svg[] = {
#embed "pages/icon.svg"
};
static const unsigned char index_html[] = {
#embed "pages/index.html"
};
static const unsigned char keyrestore_js[] = {
#embed "pages/keyrestore.js"
};
static const unsigned char keys_css[] = {
#embed "pages/keys.css"
};
static const unsigned char keys_js[] = {
#embed "pages/keys.js"
};
static const unsigned char keyspace_js[] = {
#embed "pages/keyspace.js"
};
static const unsigned char keytext_js[] = {
#embed "pages/keytext.js"
};
static const unsigned char keytree_js[] = {
#embed "pages/keytree.js"
};
static const unsigned char keyvalue_js[] = {
#embed "pages/keyvalue.js"
};
static const unsigned char list_js[] = {
#embed "pages/list.js"
};
static const unsigned char lock_js[] = {
#embed "pages/lock.js"
};
static const unsigned char login_js[] = {
#embed "pages/login.js"
};
static const unsigned char logs_js[] = {
#embed "pages/logs.js"
};
static const unsigned char machines_js[] = {
#embed "pages/machines.js"
};
static const unsigned char manifests_js[] = {
#embed "pages/manifests.js"
};
static const unsigned char menu_js[] = {
#embed "pages/menu.js"
};
static const unsigned char migrations_js[] = {
#embed "pages/migrations.js"
};
static const unsigned char newcluster_js[] = {
#embed "pages/newcluster.js"
};
static const unsigned char pages_css[] = {
#embed "pages/pages.css"
};
static const unsigned char parts_js[] = {
#embed "pages/parts.js"
};
static const unsigned char past_js[] = {
#embed "pages/past.js"
};
static const unsigned char period_js[] = {
#embed "pages/period.js"
};
static const unsigned char places_js[] = {
#embed "pages/places.js"
};
static const unsigned char propose_js[] = {
#embed "pages/propose.js"
};
static const unsigned char rail_js[] = {
#embed "pages/rail.js"
};
static const unsigned char recovery_js[] = {
#embed "pages/recovery.js"
};
static const unsigned char rights_js[] = {
#embed "pages/rights.js"
};
static const unsigned char rollouts_js[] = {
#embed "pages/rollouts.js"
};
static const unsigned char rules_js[] = {
#embed "pages/rules.js"
};
static const unsigned char selfbackup_js[] = {
#embed "pages/selfbackup.js"
};
static const unsigned char sizing_js[] = {
#embed "pages/sizing.js"
};
static const unsigned char sparklines_js[] = {
#embed "pages/sparklines.js"
};
static const unsigned char storages_js[] = {
#embed "pages/storages.js"
};
static const unsigned char style_css[] = {
#embed "pages/style.css"
};
static const unsigned char time_js[] = {
#embed "pages/time.js"
};
static const unsigned char timeline_js[] = {
#embed "pages/timeline.js"
};
static const unsigned char traffic_js[] = {
#embed "pages/traffic.js"
};
static const unsigned char trends_js[] = {
#embed "pages/trends.js"
};
static const unsigned char verdicts_js[] = {
#embed "pages/verdicts.js"
};
static const unsigned char versions_js[] = {
#embed "pages/versions.js"
};
static const unsigned char work_js[] = {
#embed "pages/work.js"
};
static const unsigned char yaml_js[] = {
#embed "pages/yaml.js"
};

static const struct lodestone_page pages[] = {
    {"actions.js", actions_js, sizeof actions_js},
    {"api.js", api_js, sizeof api_js},
    {"app.js", app_js, sizeof app_js},
    {"backups.js", backups_js, sizeof backups_js},
    {"changes.js", changes_js, sizeof changes_js},
    {"chart.js", chart_js, sizeof chart_js},
    {"charts.css", charts_css, sizeof charts_css},
    {"checks.js", checks_js, sizeof checks_js},
    {"cluster.js", cluster_js, sizeof cluster_js},
    {"events.js", events_js, sizeof events_js},
    {"feed.js", feed_js, sizeof feed_js},
    {"fleet.js", fleet_js, sizeof fleet_js},
    {"form.js", form_js, sizeof form_js},
    {"gateways.js", gateways_js, sizeof gateways_js},
    {"h.js", h_js, sizeof h_js},
    {"history.js", history_js, sizeof history_js},
    {"icon.svg", icon_svg, sizeof icon_svg},
    {"index.html", index_html, sizeof index_html},
    {"keyrestore.js", keyrestore_js, sizeof keyrestore_js},
    {"keys.css", keys_css, sizeof keys_css},
    {"keys.js", keys_js, sizeof keys_js},
    {"keyspace.js", keyspace_js, sizeof keyspace_js},
    {"keytext.js", keytext_js, sizeof keytext_js},
    {"keytree.js", keytree_js, sizeof keytree_js},
    {"keyvalue.js", keyvalue_js, sizeof keyvalue_js},
    {"list.js", list_js, sizeof list_js},
    {"lock.js", lock_js, sizeof lock_js},
    {"login.js", login_js, sizeof login_js},
    {"logs.js", logs_js, sizeof logs_js},
    {"machines.js", machines_js, sizeof machines_js},
    {"manifests.js", manifests_js, sizeof manifests_js},
    {"menu.js", menu_js, sizeof menu_js},
    {"migrations.js", migrations_js, sizeof migrations_js},
    {"newcluster.js", newcluster_js, sizeof newcluster_js},
    {"pages.css", pages_css, sizeof pages_css},
    {"parts.js", parts_js, sizeof parts_js},
    {"past.js", past_js, sizeof past_js},
    {"period.js", period_js, sizeof period_js},
    {"places.js", places_js, sizeof places_js},
    {"propose.js", propose_js, sizeof propose_js},
    {"rail.js", rail_js, sizeof rail_js},
    {"recovery.js", recovery_js, sizeof recovery_js},
    {"rights.js", rights_js, sizeof rights_js},
    {"rollouts.js", rollouts_js, sizeof rollouts_js},
    {"rules.js", rules_js, sizeof rules_js},
    {"selfbackup.js", selfbackup_js, sizeof selfbackup_js},
    {"sizing.js", sizing_js, sizeof sizing_js},
    {"sparklines.js", sparklines_js, sizeof sparklines_js},
    {"storages.js", storages_js, sizeof storages_js},
    {"style.css", style_css, sizeof style_css},
    {"time.js", time_js, sizeof time_js},
    {"timeline.js", timeline_js, sizeof timeline_js},
    {"traffic.js", traffic_js, sizeof traffic_js},
    {"trends.js", trends_js, sizeof trends_js},
    {"verdicts.js", verdicts_js, sizeof verdicts_js},
    {"versions.js", versions_js, sizeof versions_js},
    {"work.js", work_js, sizeof work_js},
    {"yaml.js", yaml_js, sizeof yaml_js},
};

const struct lodestone_page *lodestone_dashboard_page(size_t index) {
    return index < sizeof pages / sizeof *pages ? &pages[index] : NULL;
}
