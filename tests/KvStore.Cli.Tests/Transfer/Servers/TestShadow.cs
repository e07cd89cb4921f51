using System.Text;
using KvStore.Redis.Commands;
using KvStore.Transfer.Following;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer.Servers;

/// <summary>The shadow copy of one shard in a temporary folder, and a replication stream to it.</summary>
internal sealed class TestShadow : IDisposable
{
    public const long Now = 1_000_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-shadow-").FullName;
    private readonly FollowRules _rules;
    private ShardWriter _shard = null!;
    private CommandReplay _replay = null!;
    private long _offset;

    public TestShadow(bool skipsRefused = false, params string[] patterns)
    {
        _rules = new FollowRules(new KeyMapping(new KeySelection([], patterns), Database: null, []), Remarks.Add)
        {
            SkipsRefused = skipsRefused,
        };
        Shadow = new Shadow(_folder);
        Connect();
    }

    public Shadow Shadow { get; private set; }

    public List<string> Remarks { get; } = [];

    /// <inheritdoc cref="CommandReplay.Writes"/>
    public long Writes => _replay.Writes;

    /// <summary>Runs commands, each of which counts as one byte of the stream.</summary>
    public void Run(params string[] commands)
    {
        foreach (var words in commands.Select(command => command.Split(' ')))
            _replay.Run(new Invocation(words[0], [.. words[1..].Select(Encoding.UTF8.GetBytes)]), ++_offset, Now);
    }

    public void Commit(params string[] commands)
    {
        Run(commands);
        _replay.Commit();
    }

    /// <summary>Loads a snapshot with these records, given in hexadecimal.</summary>
    public void Load(string records)
    {
        using var file = new MemoryStream([.. "REDIS0012"u8, .. Convert.FromHexString(records), 0xFF, .. new byte[8]]);
        new SnapshotImport(file, _shard, _rules, default).Run(new StreamPosition("history", _offset));
        Connect();
    }

    /// <summary>Loses what was not committed, as the end of the process does.</summary>
    public void Restart()
    {
        Shadow.Dispose();
        Shadow = new Shadow(_folder);
        Connect();
    }

    public KeyValue Read(string key, int database = 0) => _shard.Read(new SourceKey(database, Encoding.UTF8.GetBytes(key))).Value;

    public string? Text(string key, int database = 0) => Read(key, database) switch
    {
        { Members: { } members } => string.Join(' ', members.From(0).Select(one => Encoding.UTF8.GetString(one.Value.Span))),
        { Exists: true } value => Encoding.UTF8.GetString(value.Bytes.Span),
        _ => null,
    };

    /// <summary>Empties the queue, and returns its keys, each with the number of its changed members if it lists them.</summary>
    public string[] TakeChanges()
    {
        var head = Shadow.Changes.Read(out var snapshot);
        snapshot.Dispose();
        Shadow.Changes.Remove(head);
        return [.. head.Keys.Select(key => $"{Encoding.UTF8.GetString(key.Key.Name.Span)}{key.Names?.Count:'+'0}").Order()];
    }

    public void Dispose()
    {
        Shadow.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private void Connect()
    {
        _shard = new ShardWriter(Shadow, Shadow.Shards.SingleOrDefault() ?? new ShardState(0, [""]), _rules);
        var position = _shard.State.Position ?? new StreamPosition("history", Offset: 0);
        _offset = position.Offset;
        _replay = new CommandReplay(_shard, position, _rules);
    }
}
