domain: meet.example.org
login: {accounts: second/data/accounts, rooms: [{enter: users}]}
client: {title: Example Meetings}
secret-file: first/data/secret
