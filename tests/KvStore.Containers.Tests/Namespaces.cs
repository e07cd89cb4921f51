using System.Text.Json;

namespace KvStore.Containers;

/// <summary>Two new namespaces: one for the nodes, which kubectl then uses, and one for an application.</summary>
internal sealed class Namespaces(Terminal terminal) : IAsyncDisposable
{
    private const string Restricted = "pod-security.kubernetes.io/enforce=restricted";

    public string OfNodes { get; } = $"kvstore-test-{Guid.NewGuid().ToString("N")[..8]}";

    public string OfApplication => $"{OfNodes}-app";

    /// <summary>Creates the namespaces, and sets the variables NS and CHART of the manual.</summary>
    public async Task Create()
    {
        terminal.Variables["NS"] = OfNodes;
        terminal.Variables["CHART"] = await terminal.Run($"'{Programs.Root}/eng/package-chart' {await Images.Current}");
        await terminal.Run($"""
            umask 077
            kubectl --kubeconfig '{Target.Kubeconfig}' --context '{Target.Context}' config view --minify --flatten > kubeconfig
            kubectl config set-context --current --namespace $NS
            kubectl create namespace $NS
            kubectl create namespace {OfApplication}
            kubectl label namespace {OfApplication} {Restricted}
            """);
    }

    public Task EnforceRestricted() => terminal.Run($"kubectl label namespace $NS {Restricted}");

    public async Task CreateBackupClaim()
    {
        await terminal.Write("claim.yaml", """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: { name: backups }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 5Gi } } }
            """);
        await terminal.Run("kubectl apply -f claim.yaml");
    }

    /// <summary>Waits until a release has this many nodes and its data is safe, and returns them by their pods' names.</summary>
    public async Task<SortedDictionary<string, Member>> UntilSafe(int nodes, string release = "kvstore")
    {
        await terminal.Run($"kubectl rollout status statefulset/{release} --timeout=15m");
        var status = await terminal.Until(
            $"kubectl exec {release}-0 -- sh -c 'kv-probe safe && kv status --json'", json => MembersOf(json).Count == nodes);
        return MembersOf(status);
    }

    public async Task<SortedDictionary<string, Member>> Members(string release = "kvstore") =>
        MembersOf(await terminal.Run($"kubectl exec {release}-0 -- kv status --json"));

    /// <summary>Records the pods' states and logs, and deletes everything.</summary>
    public async ValueTask DisposeAsync()
    {
        await terminal.Try("""
            test -s kubeconfig
            kubectl get pods,pvc,events
            for pod in $(kubectl get pods --output name); do kubectl logs --prefix --all-containers --tail 100 $pod; done
            """);
        await terminal.Try($"""
            test -s kubeconfig
            helm list --short | xargs --no-run-if-empty helm uninstall
            kubectl delete namespace --ignore-not-found {OfApplication} $NS
            """);
    }

    private static SortedDictionary<string, Member> MembersOf(string json)
    {
        using var status = JsonDocument.Parse(json);
        var members = new SortedDictionary<string, Member>(StringComparer.Ordinal);
        var node = status.RootElement.GetProperty("nodes")[0].GetProperty("status");
        foreach (var member in node.GetProperty("members").EnumerateArray())
        {
            var pod = member.GetProperty("address").GetString()!.Split('.')[0];
            members[pod] = new Member(member.GetProperty("node_id").GetString()!, member.GetProperty("rack").GetString()!);
        }
        return members;
    }
}

internal sealed record Member(string Id, string Rack);
