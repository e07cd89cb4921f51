using System.Text;
using System.Text.Json;
using KvStore.Backups.Full;
using KvStore.Cli.Certificates;
using KvStore.Cli.Nodes;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Transport.Delays;
using KvStore.Transport.Processes;

namespace KvStore.Cli.LocalCluster;

/// <summary>
/// The files of a local cluster: cluster.json (the layout), a directory i/ with node.conf and log for each node i, tls/ with
/// the certificates if TLS is enabled, and network.json with the delays and cuts between sites.
/// </summary>
internal sealed class ClusterDirectory
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    /// <summary>The default directory name.</summary>
    private const string OwnName = ".kv";

    private const string LayoutName = "cluster.json", RestorePlanName = "restore-plan.json";
    private const string LockName = "cluster.lock", JoinLockName = "join.lock";

    private const int LockAttempts = 1000;
    private static readonly TimeSpan LockPause = TimeSpan.FromMilliseconds(20);

    /// <summary>The name of the certificate that kv itself uses.</summary>
    private const string Own = "kv";

    private ClusterDirectory(string path) => Path = path;

    /// <summary>What to do when a command finds no cluster in its directory.</summary>
    public static string HowToSelect =>
        $"Run this command in the folder where you ran {Installation.Kv} up, or select the cluster with --data DIR.";

    public string Path { get; }

    public string NetworkFile => System.IO.Path.Combine(Path, NetworkConditions.FileName);

    public string RestorePlanFile => System.IO.Path.Combine(Path, RestorePlanName);

    private string LayoutFile => System.IO.Path.Combine(Path, LayoutName);

    public static ClusterDirectory At(string? path) =>
        new(System.IO.Path.GetFullPath(
            path ?? System.IO.Path.Combine(Installation.Checkout ?? Environment.CurrentDirectory, OwnName)));

    /// <summary>Returns the cluster's directory, given the path of a file or directory in a node's folder.</summary>
    public static string PathAbove(string entry) => System.IO.Path.GetFullPath(System.IO.Path.Combine(entry, "..", ".."));

    /// <summary>Reads the layout. A copy of a directory lists the original's processes, which are left out.</summary>
    public ClusterLayout? Load()
    {
        if (!File.Exists(LayoutFile)) return null;
        try
        {
            var layout = JsonSerializer.Deserialize<ClusterLayout>(SharedFile.ReadAllText(LayoutFile));
            return layout is null ? null : layout with { Nodes = [.. layout.Nodes.Select(WithOwnProcess)] };
        }
        catch (JsonException problem)
        {
            throw new CliException(ExitCode.Failed,
                $"{LayoutFile} is damaged ({problem.Message}); nothing was changed. Use another --data, or delete the file.");
        }
    }

    /// <summary>
    /// Returns whether a node runs from another directory that lists it, of which this one is a copy or the original. That is not
    /// so if this directory was only moved.
    /// </summary>
    /// <param name="nodeId">The node's id.</param>
    /// <param name="entry">The path of a file or directory in the folder from which the node was started.</param>
    public bool RunsFromTwin(string nodeId, string entry)
    {
        if (!System.IO.Path.IsPathFullyQualified(entry)) return false;
        var other = PathAbove(entry);
        var layout = System.IO.Path.Combine(other, LayoutName);
        if (!File.Exists(layout) || RealPath.AreSame(other, Path)) return false;
        try
        {
            return SharedFile.ReadAllText(layout).Contains(nodeId, StringComparison.Ordinal);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // It is another user's cluster, or has just been deleted.
            return false;
        }
    }

    /// <summary>Writes the layout. It keeps the running processes that another command has recorded meanwhile.</summary>
    public void Save(ClusterLayout cluster)
    {
        Directory.CreateDirectory(Path);
        using var exclusive = LockLayout();
        var running = Load()?.Nodes.Where(node => node.Process.IsRunning) ?? [];
        Replace(LayoutFile, JsonSerializer.Serialize(running.Aggregate(cluster, WithProcessOf), Indented));
    }

    /// <summary>Two joins would choose the same folder, and the one that fails would delete the other's data.</summary>
    /// <exception cref="CliException">Another command is starting a new node.</exception>
    public IDisposable ClaimNextNode()
    {
        try
        {
            return RealFileSystem.Instance.Lock(System.IO.Path.Combine(Path, JoinLockName));
        }
        catch (StoreLockedException)
        {
            throw new CliException(
                ExitCode.Failed, "another command is starting a new node; nothing was done. Try again when it has finished.");
        }
    }

    /// <summary>Ends the playground's network partition, and reconnects all sites.</summary>
    public void HealNetworkPartition()
    {
        File.Delete(System.IO.Path.Combine(Path, "split.json"));
        if (NetworkConditions.Read(NetworkFile) is { } network) (network with { CutOff = [] }).Write(NetworkFile);
    }

    /// <summary>Returns the network between the sites, or null without sites. A lost or damaged file means no delay.</summary>
    public NetworkConditions? NetworkOf(ClusterLayout cluster)
    {
        if (cluster.Sites is not { } sites) return null;
        var network = NetworkConditions.Read(NetworkFile) is { } saved && saved.Sites.SequenceEqual(sites)
            ? saved
            : NetworkConditions.Of(sites);
        return network with { Ports = cluster.Nodes.ToDictionary(node => node.RemotingPort, node => node.Site ?? "") };
    }

    public void Save(NetworkConditions network)
    {
        if (!Directory.Exists(Path)) Create();
        network.Write(NetworkFile);
    }

    public string NodeFolder(LocalNode node) => System.IO.Path.Combine(Path, $"{node.Index}");

    public string DataFolder(LocalNode node) => System.IO.Path.Combine(NodeFolder(node), "data");

    public string LogFile(LocalNode node) => System.IO.Path.Combine(NodeFolder(node), "log");

    public string StopFile(LocalNode node) => System.IO.Path.Combine(NodeFolder(node), "stop");

    public string ConfigFile(LocalNode node) => System.IO.Path.Combine(NodeFolder(node), "node.conf");

    public string CertificateFolder => System.IO.Path.Combine(Path, "tls");

    internal ClientCredentials KeysOf(ClusterLayout cluster)
    {
        if (!cluster.HasTls) return ClientCredentials.None;
        var files = new CertificateFiles(CertificateFolder);
        return ClientCredentials.None with { IsTls = true, Ca = files.AuthorityCertificate, Bundle = files.BundleOf(Own) };
    }

    public void WriteNodeFiles(ClusterLayout cluster)
    {
        if (!Directory.Exists(Path)) Create();
        if (cluster.HasTls) MakeCertificates(cluster);
        NetworkOf(cluster)?.Write(NetworkFile);
        var own = cluster.Active.ToDictionary(node => node.Index, node => NodeSettingsFile.OwnSettingsIn(ConfigFile(node)));

        // A new node without the members' passwords would open the whole cluster.
        var ofNewNodes = own.Values.FirstOrDefault(settings => !string.IsNullOrWhiteSpace(settings)) ?? "";
        foreach (var node in cluster.Active)
        {
            Directory.CreateDirectory(NodeFolder(node));
            Replace(ConfigFile(node), NodeSettingsFile.TextOf(ConfigOf(node, cluster), own[node.Index] ?? ofNewNodes));
        }
    }

    /// <summary>Removes the plan, so that a node which loses its data does not return with the backup's.</summary>
    public void EndRestore(ClusterLayout cluster)
    {
        WriteNodeFiles(cluster);
        File.Delete(RestorePlanFile);
    }

    /// <summary>Changes a file atomically, so that it is whole for other readers, after a crash and on a full disk.</summary>
    private static void Replace(string path, string text)
    {
        var exists = File.Exists(path);
        if (exists && SharedFile.ReadAllText(path) == text) return;
        var next = $"{path}.{Environment.ProcessId}";
        try
        {
            using (var file = RealFileSystem.Instance.Create(next))
            {
                // The user may have restricted a file that holds passwords.
                if (exists && !OperatingSystem.IsWindows()) File.SetUnixFileMode(next, File.GetUnixFileMode(path));
                file.Append(Encoding.UTF8.GetBytes(text));
                file.Sync();
            }
            SharedFile.Replace(next, path);
        }
        catch
        {
            File.Delete(next);
            throw;
        }
    }

    private static ClusterLayout WithProcessOf(ClusterLayout cluster, LocalNode running)
    {
        if (cluster.Nodes.FirstOrDefault(node => node.Index == running.Index) is not { } known)
            return cluster with { Nodes = [.. cluster.Nodes, running] };
        return known.Process == running.Process ? cluster : cluster.With(running with { IsRetired = known.IsRetired });
    }

    /// <summary>Waits for another command's <see cref="Save(ClusterLayout)"/>, which takes as long as one sync.</summary>
    private IDisposable LockLayout()
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return RealFileSystem.Instance.Lock(System.IO.Path.Combine(Path, LockName));
            }
            catch (StoreLockedException) when (attempt < LockAttempts)
            {
                Thread.Sleep(LockPause);
            }
        }
    }

    private LocalNode WithOwnProcess(LocalNode node)
    {
        if (!node.Process.IsRunning) return node;
        var file = node.StopFile ?? ProcessControl.OptionOf(node.Pid, "--config");
        var isForeign = file is not null && RunsFromTwin(node.Id, file);
        return isForeign ? node with { Pid = 0, ProcessStarted = 0 } : node;
    }

    /// <summary>
    /// Creates the directory. The default one gets a .gitignore, so that data and keys are not committed by accident.
    /// </summary>
    private void Create()
    {
        Directory.CreateDirectory(Path);
        if (System.IO.Path.GetFileName(Path) == OwnName) File.WriteAllText(System.IO.Path.Combine(Path, ".gitignore"), "*\n");
    }

    /// <summary>
    /// Creates any missing certificates: the CA's, one per node, and a node certificate for kv, which connects as a .NET client.
    /// </summary>
    private void MakeCertificates(ClusterLayout cluster)
    {
        var files = new CertificateFiles(CertificateFolder);
        if (!File.Exists(files.AuthorityCertificate))
        {
            using var made = CertificateAuthority.New("KvStore CA of this machine");
            files.WriteAuthority(made);
        }
        using var authority = files.LoadAuthority();
        foreach (var name in cluster.Active.Select(NameOf).Append(Own).Where(name => !File.Exists(files.CertificateOf(name))))
        {
            using var certificate = authority.Issue(name, ["localhost", "127.0.0.1", "::1"]);
            files.WriteNode(name, certificate, authority);
        }
    }

    private static string NameOf(LocalNode node) => $"node{node.Index}";

    private static string RackSuffixOf(LocalNode node) => node.Site is null ? "" : $"/{node.Site}";

    private static string ConfigOf(LocalNode node, ClusterLayout cluster)
    {
        var text = new StringBuilder();
        text.AppendLine("kv-store {");
        text.AppendLine($"  node.id = \"{node.Id}\"");
        if (node.Site is not null) text.AppendLine($"  node.rack = {node.Site}");
        if (node.IsFounder)
        {
            text.AppendLine("  cluster.members = [");
            text.AppendLine(string.Join(",\n", cluster.Nodes.Where(member => member.IsFounder)
                .Select(member => $"    \"{member.Id}@127.0.0.1:{member.RemotingPort}{RackSuffixOf(member)}\"")));
            text.AppendLine("  ]");
            if (cluster.Sites is { } sites) text.AppendLine($"  cluster.sites = [{string.Join(", ", sites)}]");
            if (cluster.IsRestoring) text.AppendLine($"  restore.plan = \"../{RestorePlanName}\"");
            if (cluster.Policy is { } policy) text.AppendLine($"  cluster.policy = {policy}");
            if (cluster.Placement is { } placement) text.AppendLine($"  cluster.placement = {placement}");
        }
        else text.AppendLine($"  cluster.seeds = [\"{node.Seed}\"]");
        text.AppendLine($"  listeners.resp.port = {node.RespPort}");
        text.AppendLine($"  listeners.resp.cluster.port = {node.RespPort - 1000}");
        text.AppendLine("  listeners.resp.config-set-maxmemory = on");
        text.AppendLine($"  listeners.http.port = {node.HttpPort}");
        text.AppendLine($"  listeners.dynamodb {{ enabled = on, port = {node.DynamoDbPort}, wait-for-indexes = on }}");
        text.AppendLine("  listeners.dynamodb.accept-encryption-and-recovery = on");
        if (cluster.HasTls)
        {
            var name = NameOf(node);
            text.AppendLine(
                $"  tls {{ certificate = \"../tls/{name}.pem\", key = \"../tls/{name}.key\", ca = \"../tls/ca.pem\" }}");
        }
        text.AppendLine("}");
        text.AppendLine(SharedMachine.LoopThreadsSetting(Environment.ProcessorCount, cluster.Active.Count()));
        text.AppendLine($"petabridge.cmd {{ host = \"127.0.0.1\", port = {node.ConsolePort} }}");
        text.AppendLine($"akka.remote.dot-netty.tcp {{ hostname = \"127.0.0.1\", port = {node.RemotingPort} }}");
        return text.ToString();
    }
}
