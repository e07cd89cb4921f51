namespace KvStore.Benchmarks.Moves;

/// <summary>The validated options of the part moves. It measures each combination of data, change and load.</summary>
internal sealed class MovePlan(Options options)
{
    private static readonly string[] AllData = ["json", "keys", "table", "journal"];
    private static readonly string[] AllChanges = ["replace", "join"];
    private static readonly string[] AllLoads = ["idle", "writes"];

    public static readonly Options.Option[] Known =
    [
        new("data", "LIST", string.Join(',', AllData), "moves: what the cluster holds. keys has each size of --keys"),
        new("changes", "LIST", string.Join(',', AllChanges), "moves: the ring changes"),
        new("loads", "LIST", string.Join(',', AllLoads), "moves: the loads during each change"),
        new("sessions", "N", "1000000", "moves: the JSON values of the data json"),
        new("items", "N", "1000000", "moves: the items of the table, of 1 KB each"),
        new("events", "N", "10000000", "moves: the events of the journal, of 100 bytes each"),
        new("rate", "N", "0", "moves: writes per second. 0: as many as use 45 % of the processors"),
        new("space-wait", "S", "60", "moves: the longest wait for the space that a join frees"),
    ];

    public IReadOnlyList<string> Data { get; } = ListOf(options, "data", AllData);

    public IReadOnlyList<MoveCase> Cases { get; } =
    [
        .. from change in ListOf(options, "changes", AllChanges)
           from load in ListOf(options, "loads", AllLoads)
           select new MoveCase(IsJoin: change == "join", HasWrites: load == "writes"),
    ];

    public int Sessions { get; } = options.Number("sessions", 1000, 100_000_000);

    public int Items { get; } = options.Number("items", 1000, 100_000_000);

    public int Events { get; } = options.Number("events", 1000, 1_000_000_000);

    public int Rate { get; } = options.Number("rate", 0, 1_000_000);

    public int SpaceWaitSeconds { get; } = options.Number("space-wait", 1, 3600);

    private static string[] ListOf(Options options, string name, string[] known) =>
        [.. options.Text(name).Split(',').Select(value => Options.OneOf(name, value, known))];
}
