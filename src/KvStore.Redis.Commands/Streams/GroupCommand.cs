using System.Collections.Immutable;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>XGROUP: <c>subcommand key group ...</c></summary>
internal static class GroupCommand
{
    public static readonly ImmutableArray<Subcommand> Subcommands =
    [
        new("CREATE", -5), new("CREATECONSUMER", 5), new("DELCONSUMER", 5), new("DESTROY", 4), new("HELP", 2), new("SETID", -5),
    ];

    private static readonly Reply Help = StreamReplies.Help(
        "XGROUP CREATE key group id|$ [MKSTREAM] [ENTRIESREAD count]", "XGROUP SETID key group id|$ [ENTRIESREAD count]",
        "XGROUP DESTROY key group", "XGROUP CREATECONSUMER|DELCONSUMER key group consumer");

    public static OnObjects Parse(Arguments arguments)
    {
        var subcommand = arguments.SubcommandOf(Subcommands);
        if (subcommand == "HELP") return _ => Help;
        var (creates, entriesRead) = OptionsOf(arguments, subcommand);
        return drafts =>
        {
            var stream = new StreamDraft(drafts.Open(arguments[1], ObjectType.Stream));
            if (!stream.Exists && !creates)
                throw new RefusedException(
                    "The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM "
                    + "option to create an empty stream automatically.");
            var group = ConsumerGroup.Find(stream, arguments[2]);
            if (subcommand == "CREATE") return Create(arguments, stream, group, entriesRead);
            if (subcommand == "DESTROY")
            {
                group?.Destroy();
                return MemberReplies.Of(group is not null);
            }
            if (group is null) throw StreamReplies.NoGroupInStream(arguments[1], arguments[2]);
            return subcommand switch
            {
                "SETID" => SetId(arguments, group, entriesRead),
                "CREATECONSUMER" => CreateConsumer(group, arguments[3]),
                _ => MemberReplies.Of(group.RemoveConsumer(arguments[3])),
            };
        };
    }

    private static (bool Creates, long EntriesRead) OptionsOf(Arguments arguments, string subcommand)
    {
        var creates = false;
        var entriesRead = GroupPosition.Unknown;
        for (var i = 4; i < arguments.Count; i++)
        {
            var option = arguments.Option(i);
            if (option == "MKSTREAM" && subcommand == "CREATE") creates = true;
            else if (option != "ENTRIESREAD" || i + 1 == arguments.Count) throw arguments.SubcommandSyntax();
            else if ((entriesRead = arguments.Integer(++i)) < GroupPosition.Unknown)
                throw new RefusedException("value for ENTRIESREAD must be positive or -1");
        }
        return (creates, entriesRead);
    }

    private static Reply Create(Arguments arguments, StreamDraft stream, ConsumerGroup? existing, long entriesRead)
    {
        if (arguments.Count > 7) throw arguments.SubcommandSyntax();
        var start = arguments.Is(3, '$') ? stream.Header.LastId : arguments.Id(3);
        if (existing is not null) throw new RefusedException(new Reply.Error("BUSYGROUP", "Consumer Group name already exists"));
        if (!stream.Exists) stream.Write(StreamHeader.New);
        ConsumerGroup.Create(stream, arguments[2], GroupPosition.At(start, Math.Min(entriesRead, stream.EntriesAdded)));
        return Reply.Ok;
    }

    private static Reply SetId(Arguments arguments, ConsumerGroup group, long entriesRead)
    {
        if (arguments.Count > 6) throw arguments.SubcommandSyntax();
        var start = arguments.Is(3, '$') ? group.Stream.Header.LastId : arguments.Bound(3);
        group.MoveTo(GroupPosition.At(start, Math.Min(entriesRead, group.Stream.EntriesAdded)));
        return Reply.Ok;
    }

    private static Reply CreateConsumer(ConsumerGroup group, ReadOnlyMemory<byte> name)
    {
        if (group.FindConsumer(name) is not null) return Reply.Zero;
        group.Touch(name, isActive: false);
        return Reply.One;
    }
}
