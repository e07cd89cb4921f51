using System.CommandLine;

namespace KvStore.Cli.Help;

/// <summary>
/// Example command lines for each command, without the leading "kv". Explanations are written as shell comments.
/// </summary>
internal static class HelpExamples
{
    private static readonly Dictionary<string, string[]> OfAccounts = new()
    {
        ["account"] = ["account list"],
        ["account list"] = ["account list"],
        ["account show"] = ["account show shop"],
        ["account whoami"] = ["account whoami"],
        ["account create"] =
            ["account create anna --role admin", "account create shop --role write --bucket carts --generate-password"],
        ["account alter"] = ["account alter shop --bucket carts --bucket \"orders-*\"", "account alter shop --role read"],
        ["account enable"] = ["account enable shop"],
        ["account disable"] = ["account disable shop"],
        ["account drop"] = ["account drop shop"],
        ["account password"] = ["account password add shop", "account password remove shop"],
        ["account password add"] = ["account password add shop --password-stdin < file", "account password add anna --replace"],
        ["account password remove"] = ["account password remove shop", "account password remove shop 5f3a09c1"],
        ["account certificate"] = ["account certificate add shop app"],
        ["account certificate add"] = ["account certificate add shop app"],
        ["account certificate remove"] = ["account certificate remove shop app"],
        ["account access-key"] = ["account access-key add shop"],
        ["account access-key add"] = ["account access-key add shop"],
        ["account access-key remove"] = ["account access-key remove shop KVAK4T7Q2M9X1B5D8F3H"],
        ["audit"] = ["audit --since 12h", "audit --action login --account shop --json"],
    };

    private static readonly Dictionary<string, string[]> OfJournals = new()
    {
        ["journal"] = ["journal list", "journal events account-1"],
        ["journal list"] = ["journal list"],
        ["journal ids"] = ["journal ids --prefix account-"],
        ["journal tags"] = ["journal tags --bucket journal-audit"],
        ["journal events"] = ["journal events account-1", "journal events account-1 --after 100 --json"],
        ["journal tag"] = ["journal tag deposit --last 10 --follow"],
        ["journal all"] = ["journal all --last 10"],
        ["journal snapshots"] = ["journal snapshots account-1"],
        ["journal import"] = ["journal import --postgres \"Host=db;Database=shop\"", "journal import --files tables --finish"],
        ["journal export"] = ["journal export --postgres \"Host=db;Database=shop\" --offset deposit=1920"],
        ["journal purge"] = ["journal purge account-1"],
    };

    private static readonly Dictionary<string, string[]> Lines = new(OfAccounts.Concat(OfJournals))
    {
        ["kv"] = ["up --detach", "put fruit apple", "get fruit", "down"],
        ["demo"] = ["demo"],
        ["up"] = ["up --detach", "up --sites 3 --delay 40ms --port-offset 100 --data other   # a second cluster, in sites"],
        ["down"] = ["down"],
        ["status"] = ["status", "status --node 127.0.0.1:8080 --json"],
        ["logs"] = ["logs", "logs 2 --lines 100 --follow"],
        ["node"] = ["node --config node.conf", "node --config node.conf --set kv-store.quorum.r=1"],
        ["upgrade"] = ["upgrade --check", "upgrade --check --wait 600 --node 127.0.0.1:8080"],
        ["ring"] = ["ring", "ring --partitions"],
        ["plan"] = ["plan", "plan --moves"],
        ["commit"] = ["commit --wait"],
        ["cancel"] = ["cancel"],
        ["clear"] = ["clear"],
        ["join"] = ["join"],
        ["play"] = ["play stop 2", "play cut a"],
        ["leave"] = ["leave 2", "leave --self --wait --node 127.0.0.1:8080"],
        ["membership"] = ["membership", "membership automatic"],
        ["sites"] = ["sites", "sites west east north"],
        ["remove"] = ["remove 2"],
        ["replace"] = ["replace 2", "replace 2 --by 80f2"],
        ["transfers"] = ["transfers --watch"],
        ["locate"] = ["locate fruit"],
        ["explain"] = ["explain fruit"],
        ["put"] = ["put fruit apple", "put photo - --ttl 3600 < photo.jpg"],
        ["get"] = ["get fruit", "get photo --raw > photo.jpg"],
        ["delete"] = ["delete fruit"],
        ["keys"] = ["keys", "keys user: --bucket carts --limit 20"],
        ["changes"] = ["changes stock --name warehouse", "changes stock --from now"],
        ["watch"] = ["watch fruit", "watch user: --prefix --json"],
        ["increment"] = ["increment visits", "increment stock --by -3"],
        ["export"] = ["export users.csv --bucket default --match \"user:*\"", "export redis://old:6379 --follow"],
        ["import"] =
            ["import redis://old:6379 --follow", "import prices.csv --into prices --key-column Article --value-column Price"],
        ["diff"] = ["diff redis://old:6379", "diff redis://old:6379 --repair"],
        ["bucket"] = ["bucket list"],
        ["bucket list"] = ["bucket list"],
        ["bucket create"] = ["bucket create sessions --policy lww --ttl 3600", "bucket create locks --policy strong"],
        ["bucket change"] = ["bucket change sessions --ttl 600", "bucket change stock --changes 7d"],
        ["bucket empty"] = ["bucket empty sessions", "bucket empty default --placement tag"],
        ["bucket drop"] = ["bucket drop sessions"],
        ["restore"] = ["restore backups   # into a new, empty cluster", "restore backups --at 14:32 --bucket carts --as old"],
        ["hints"] = ["hints"],
        ["anti-entropy"] = ["anti-entropy"],
        ["repair"] = ["repair"],
        ["compact"] = ["compact"],
        ["stats"] = ["stats", "stats --json"],
        ["console"] = ["console", "console 127.0.0.1:9110 cluster show"],
        ["sst"] = ["sst dump .kv/1/data/000123.sst"],
        ["sst dump"] = ["sst dump .kv/1/data/000123.sst --entries"],
        ["log"] = ["log dump .kv/1/data/000123.log"],
        ["log dump"] = ["log dump .kv/1/data/000123.log"],
        ["manifest"] = ["manifest dump .kv/1/data/MANIFEST-000004"],
        ["manifest dump"] = ["manifest dump .kv/1/data/MANIFEST-000004"],
        ["backup"] = ["backup backups --keep 7 --rate 50M", "backup backups --list"],
        ["verify"] = ["verify .kv/1/data", "verify backups"],
        ["dump"] = ["dump .kv/1/data", "dump .kv/1/data --partition 165 --json"],
        ["recover"] = ["recover --lost 3 4 5", "recover --lost 2 3 --accept-risk"],
        ["cert"] = ["cert ca", "cert node --name node1 --host 192.0.2.2"],
        ["cert ca"] = ["cert ca --out tls"],
        ["cert node"] = ["cert node --name node1 --host 192.0.2.2 --host localhost"],
        ["cert client"] = ["cert client --name app"],
        ["cert revoke"] = ["cert revoke tls/app.pem", "cert revoke --issuer \"CN=KvStore CA\" --serial 4F1A09"],
        ["cert unrevoke"] = ["cert unrevoke tls/app.pem"],
        ["cert revoked"] = ["cert revoked"],
        ["completion"] = ["completion bash > ~/.local/share/bash-completion/completions/kv", "completion zsh > ~/.zfunc/_kv"],
        ["install"] = ["install", "install --prefix ~/tools"],
        ["test"] = ["test --release", "test KvStore.Core.Tests"],
        ["bench"] = ["bench engine"],
        ["sim"] = ["sim --count 10"],
        ["pack"] = ["pack", "pack --quick ~/packages"],
    };

    /// <summary>The number of commands that have examples.</summary>
    public static int Count => Lines.Count;

    public static IReadOnlyList<string> Of(Command command) => Lines.GetValueOrDefault(PathOf(command)) ?? [];

    /// <summary>Returns the command's full name, such as "bucket list". Only the root's name is "kv".</summary>
    public static string PathOf(Command command) =>
        command.Parents.OfType<Command>().FirstOrDefault() is { Parents: var above } parent && above.Any()
            ? $"{PathOf(parent)} {command.Name}"
            : command.Name;
}
