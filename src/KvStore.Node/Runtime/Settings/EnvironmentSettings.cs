using System.Globalization;

namespace KvStore.Node.Settings;

/// <summary>
/// Reads settings from environment variables, named as in Akka.NET's Docker bootstrap: <c>CLUSTER_IP</c>, <c>CLUSTER_PORT</c>,
/// <c>CLUSTER_SEEDS</c>, and any setting as <c>AKKA__...</c> or <c>KV_STORE__...</c>. Two underscores stand for a dot, one for a
/// dash, and a trailing number is a list index. Empty variables are ignored. Pure.
/// </summary>
internal static class EnvironmentSettings
{
    private const string Remoting = "akka.remote.dot-netty.tcp";

    private static readonly string[] Prefixes = ["AKKA__", "KV_STORE__"];

    /// <summary>
    /// Returns the value of <c>CLUSTER_PORT</c> if Kubernetes or Docker set it for a service or link named "cluster"; otherwise
    /// null. Both repeat the value in a variable whose name has the port and protocol, which is how it is recognized.
    /// </summary>
    public static string? ServiceIn(IReadOnlyDictionary<string, string> environment) =>
        environment.TryGetValue("CLUSTER_PORT", out var value) && Uri.TryCreate(value, UriKind.Absolute, out var service)
        && environment.TryGetValue($"CLUSTER_PORT_{service.Port}_{service.Scheme.ToUpperInvariant()}", out var again)
        && again == value
            ? value
            : null;

    /// <summary>
    /// Returns an error for each setting with conflicting values, in variables whose names differ only in case.
    /// </summary>
    public static IEnumerable<string> Contradictions(IEnumerable<KeyValuePair<string, string>> environment) =>
        from variable in environment
        where variable.Value.Length > 0 && IsSetting(variable.Key.ToUpperInvariant())
        group variable by PathOf(variable.Key) into same
        where same.Select(variable => variable.Value).Distinct().Count() > 1
        select "environment variables "
            + $"{string.Join(" and ", same.Select(variable => variable.Key).Order(StringComparer.Ordinal))}: "
            + "are the same setting with two values. Unset one";

    /// <summary>
    /// Returns an error for each variable that names a setting, but with a single underscore after the prefix. Other variables
    /// with that prefix are left alone, because Kubernetes sets them for a service named kv-store.
    /// </summary>
    public static IEnumerable<string> Misspellings(IEnumerable<KeyValuePair<string, string>> environment) =>
        from variable in environment
        let name = variable.Key.ToUpperInvariant()
        where variable.Value.Length > 0 && !IsSetting(name)
        join meant in KnownSettings.All.Select(VariableOf) on WithoutUnderscores(name) equals WithoutUnderscores(meant)
        select $"{Origin(variable.Key)}: is not a setting. Use {meant}";

    /// <summary>Each setting as HOCON, with the variable that it comes from; sorted by path.</summary>
    public static IReadOnlyList<SettingOverride> Of(IEnumerable<KeyValuePair<string, string>> environment)
    {
        var single = new List<SettingOverride>();
        var lists = new SortedDictionary<string, SortedDictionary<int, (string Variable, string Value)>>(StringComparer.Ordinal);
        foreach (var (name, value) in environment.Where(variable => variable.Value.Length > 0)
            .OrderBy(variable => variable.Key, StringComparer.Ordinal))
        {
            var variable = name.ToUpperInvariant();
            if (variable == "CLUSTER_IP") single.Add(new SettingOverride($"{Remoting}.hostname", Quoted(value), Origin(name)));
            else if (variable == "CLUSTER_PORT") single.Add(new SettingOverride($"{Remoting}.port", Quoted(value), Origin(name)));
            else if (variable == "CLUSTER_SEEDS")
                single.Add(new SettingOverride("kv-store.cluster.seeds", Seeds(value), Origin(name)));
            else if (IsSetting(variable)) Add(name, value, single, lists);
        }
        var gathered = lists.Select(list => new SettingOverride(
            list.Key, $"[{string.Join(", ", list.Value.Values.Select(item => Quoted(item.Value)))}]",
            Origin(list.Value.First().Value.Variable)));
        return [.. single.Concat(gathered).OrderBy(setting => setting.Path, StringComparer.Ordinal)];
    }

    private static bool IsSetting(string variable) =>
        variable is "CLUSTER_IP" or "CLUSTER_PORT" or "CLUSTER_SEEDS"
        || Prefixes.Any(prefix => variable.StartsWith(prefix, StringComparison.Ordinal));

    private static string PathOf(string variable) =>
        variable.Replace("__", ".", StringComparison.Ordinal).Replace('_', '-').ToLowerInvariant();

    private static string VariableOf(string path) =>
        path.Replace(".", "__", StringComparison.Ordinal).Replace('-', '_').ToUpperInvariant();

    private static string WithoutUnderscores(string variable) => variable.Replace("_", "", StringComparison.Ordinal);

    private static void Add(
        string variable, string value, List<SettingOverride> single,
        SortedDictionary<string, SortedDictionary<int, (string, string)>> lists)
    {
        var path = PathOf(variable);
        var dot = path.LastIndexOf('.');
        if (int.TryParse(path[(dot + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var index))
        {
            if (!lists.TryGetValue(path[..dot], out var list)) lists[path[..dot]] = list = [];
            list[index] = (variable, value);
        }
        else single.Add(new SettingOverride(path, value.StartsWith('[') ? List(value) : Quoted(value), Origin(variable)));
    }

    /// <summary>
    /// Converts a comma-separated list, with optional brackets and quotes, to HOCON. Full addresses are reduced to HOST:PORT.
    /// </summary>
    private static string Seeds(string value) =>
        $"[{string.Join(", ", Items(value).Select(index => Quoted(index[(index.LastIndexOf('@') + 1)..].TrimEnd('/'))))}]";

    /// <summary>
    /// Converts a list to HOCON. A shell strips the quotes that addresses need, so if there are none, each item is quoted.
    /// </summary>
    internal static string List(string value) =>
        value.Contains('"', StringComparison.Ordinal) || value.Contains('{', StringComparison.Ordinal)
            ? value
            : $"[{string.Join(", ", Items(value).Select(Quoted))}]";

    private static IEnumerable<string> Items(string value) =>
        value.Trim().TrimStart('[').TrimEnd(']')
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(item => item.Trim('"', '\''));

    internal static string Quoted(string value) =>
        $"\"{value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal).Replace("\r", "\\r", StringComparison.Ordinal)}\"";

    private static string Origin(string variable) => $"environment variable {variable}";
}

/// <summary>A setting given individually, not in a file.</summary>
/// <param name="Path">The setting's path.</param>
/// <param name="Hocon">Its value, as HOCON.</param>
/// <param name="Origin">Its source, for error messages.</param>
internal sealed record SettingOverride(string Path, string Hocon, string Origin);
